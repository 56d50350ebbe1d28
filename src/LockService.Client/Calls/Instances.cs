namespace LockService.Client.Calls;

/// <summary>The base URLs of the service's instances. Requests go to one instance until it fails, and then to the next.</summary>
/// <param name="all">At least one URL.</param>
internal sealed class Instances(IReadOnlyList<Uri> all)
{
    private int _current;

    internal int Count => all.Count;

    /// <summary>The instance that receives the next request.</summary>
    internal Uri Current => all[Volatile.Read(ref _current)];

    /// <summary>Appends a path such as <c>/v1/locks</c> to a base URL, which may have a path of its own.</summary>
    internal static Uri Resolve(Uri instance, string path) => new($"{Describe(instance).TrimEnd('/')}{path}");

    /// <summary>Returns a base URL without its user name and password, for messages and logs.</summary>
    internal static string Describe(Uri instance) =>
        instance.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>Moves on from a failed instance. Concurrent failures on the same instance advance by only one position.</summary>
    /// <returns>Whether another instance is configured.</returns>
    internal bool FailOver(Uri failed)
    {
        int current = Volatile.Read(ref _current);
        if (all[current] == failed)
        {
            Interlocked.CompareExchange(ref _current, (current + 1) % all.Count, current);
        }

        return all.Count > 1;
    }
}
