using LockService.Api.Problems;
using LockService.Contracts;

namespace LockService.Api.Requests;

/// <summary>400 or 413: the request failed validation.</summary>
internal sealed class InvalidRequest : ProblemResult
{
    internal InvalidRequest(RequestErrors errors)
        : base(KindOf(errors), DetailOf(errors), new Problem { Errors = errors.ByField }) => Index = errors.Index;

    /// <summary>A request with one error. The message continues a sentence that starts with the field's name.</summary>
    internal static InvalidRequest For(string field, string message)
    {
        var errors = new RequestErrors();
        errors.Add(field, message);
        return new InvalidRequest(errors);
    }

    private static ProblemKind KindOf(RequestErrors errors) => errors.OnlyTooLarge ? ProblemKind.TooLarge : ProblemKind.InvalidRequest;

    private static string DetailOf(RequestErrors errors)
    {
        (string member, IReadOnlyList<string> messages) = errors.ByField.First();
        string first = $"{member} {messages[0]}";
        return errors.ByField.Count == 1 ? first : $"{first} There are {errors.ByField.Count} errors, see 'errors'.";
    }
}
