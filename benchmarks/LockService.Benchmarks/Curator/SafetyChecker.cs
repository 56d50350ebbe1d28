namespace LockService.Benchmarks.Curator;

/// <summary>Counts the holders in one system, and throws if a grant violates a recipe's safety rule. Thread-safe.</summary>
/// <remarks>
/// A client enters after its grant and leaves before it sends the release. So it is counted only while it holds the grant, and a correct
/// system never fails the check.
/// </remarks>
/// <param name="system">The system's name, for the error message.</param>
internal sealed class SafetyChecker(string system)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Recipe, int> _holders = Enum.GetValues<Recipe>().ToDictionary(recipe => recipe, _ => 0);

    /// <exception cref="InvalidOperationException">The current holders exclude this grant.</exception>
    internal void Enter(Recipe recipe)
    {
        lock (_gate)
        {
            if (!IsAvailable(recipe))
            {
                string holders = string.Join(", ", _holders.Where(pair => pair.Value > 0).Select(pair => $"{pair.Value} of {pair.Key}"));
                throw new InvalidOperationException($"{system} violated safety: it granted {recipe} while other clients held {holders}.");
            }

            _holders[recipe]++;
        }
    }

    internal void Leave(Recipe recipe)
    {
        lock (_gate)
        {
            _holders[recipe]--;
        }
    }

    private bool IsAvailable(Recipe recipe) =>
        recipe switch
        {
            Recipe.Permit => _holders[Recipe.Permit] < RecipeDeployment.Permits,
            Recipe.Leadership => _holders[Recipe.Leadership] == 0,
            Recipe.ReadLock => _holders[Recipe.WriteLock] == 0,
            Recipe.WriteLock => _holders[Recipe.WriteLock] == 0 && _holders[Recipe.ReadLock] == 0,
            _ => throw new ArgumentOutOfRangeException(nameof(recipe)),
        };
}
