using System.Globalization;
using LockService.Api.Problems;
using LockService.Contracts.Validation;

namespace LockService.Api.Requests;

/// <summary>
/// Collects the errors of one request, so that the client learns of all of them at once. Errors are keyed by JSON path, query parameter or
/// header. Only a field's first error is kept, because later ones usually follow from it.
/// </summary>
internal sealed class RequestErrors
{
    /// <summary>Further errors are dropped. Finding an error can cost an exception, so a rejection would otherwise be expensive.</summary>
    internal const int MaxErrors = 10;

    private SortedDictionary<string, IReadOnlyList<string>>? _errors;
    private bool _tooLarge;

    /// <summary>Whether the request has no errors.</summary>
    internal bool None => _errors is null;

    /// <summary>Whether <see cref="MaxErrors"/> is reached, so that looking for more is pointless.</summary>
    internal bool IsFull => _errors?.Count >= MaxErrors;

    /// <summary>Whether the only error is an oversized payload, which is reported as 413.</summary>
    internal bool OnlyTooLarge => _tooLarge && _errors?.Count == 1;

    /// <summary>The field of the error that was added first, or null if there are no errors.</summary>
    internal string? FirstField { get; private set; }

    /// <summary>The index of the first invalid operation of a transaction; otherwise null.</summary>
    internal int? Index { get; private set; }

    /// <summary>The messages by field, in ordinal order of the fields.</summary>
    internal IReadOnlyDictionary<string, IReadOnlyList<string>> ByField => _errors ?? [];

    /// <summary>Records an error. The message continues a sentence that starts with the field's name.</summary>
    internal void Add(string field, string message)
    {
        _errors ??= new(StringComparer.Ordinal);
        FirstField ??= field;
        if (!IsFull)
        {
            _errors.TryAdd(field, [message]);
        }
    }

    /// <summary>Records that a payload exceeds its size limit.</summary>
    internal void AddTooLarge(string field, string message)
    {
        _tooLarge = true;
        Add(field, message);
    }

    /// <summary>Sets <see cref="Index"/> if the first error is in a list of operations, such as <c>then[2].increment</c>.</summary>
    internal void SetIndexFromFirstField()
    {
        if (FirstField?.Split('[', ']') is ["then" or "else", string index, ..])
        {
            Index = int.Parse(index, CultureInfo.InvariantCulture);
        }
    }

    /// <exception cref="ProblemException">The request has errors.</exception>
    internal void ThrowIfAny()
    {
        if (!None)
        {
            throw new ProblemException(new InvalidRequest(this));
        }
    }

    /// <summary>Checks a string against a format and records the error, if any. Null is valid.</summary>
    /// <returns>Whether the value is valid.</returns>
    internal bool Validate(string field, string? value, StringFormatAttribute format)
    {
        if (value is null || format.FindError(value) is not { } message)
        {
            return true;
        }

        Add(field, message);
        return false;
    }
}
