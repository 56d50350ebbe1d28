using System.Text.RegularExpressions;

namespace LockService.Verification.Tests.Faults.Controls;

/// <summary>Text edits to a copy of the sources, which <see cref="MutantBuild"/> compiles.</summary>
internal record SourcePatch
{
    /// <summary>The name by which the patch is selected, such as "resend-without-sequence-check".</summary>
    internal required string Name { get; init; }

    internal required IReadOnlyList<Edit> Edits { get; init; }

    /// <summary>Applies the edits in memory.</summary>
    /// <param name="read">Returns a file's text, given its path in the repository.</param>
    /// <returns>The edited texts, by path.</returns>
    /// <exception cref="InvalidOperationException">
    /// The original text of an edit does not occur exactly once. The product has changed, and the patch must be updated.
    /// </exception>
    internal IReadOnlyDictionary<string, string> Apply(Func<string, string> read)
    {
        var changed = new Dictionary<string, string>();
        foreach (Edit edit in Edits)
        {
            string text = changed.TryGetValue(edit.File, out string? known) ? known : read(edit.File);
            Regex original = edit.Pattern();
            int found = original.Count(text);
            if (found != 1)
            {
                throw new InvalidOperationException(
                    $"Patch {Name}: expected this text once in {edit.File}, but found it {found} times:\n{edit.Original}"
                );
            }

            changed[edit.File] = original.Replace(text, _ => edit.Replacement);
        }

        return changed;
    }
}

/// <summary>A replacement in one source file.</summary>
/// <param name="File">The file's path in the repository.</param>
/// <param name="Original">The text to replace. It must occur exactly once; white space is ignored.</param>
/// <param name="Replacement">The replacement text.</param>
internal readonly record struct Edit(string File, string Original, string Replacement)
{
    /// <summary>Matches <see cref="Original"/> however the formatter has broken its lines.</summary>
    internal Regex Pattern() => new(string.Join(@"\s*", Regex.Matches(Original, @"\w+|\S").Select(token => Regex.Escape(token.Value))));
}
