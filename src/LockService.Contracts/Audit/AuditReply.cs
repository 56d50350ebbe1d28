using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What an instance remembers of its audit.</summary>
/// <param name="Items">Requests, newest first.</param>
public sealed record AuditReply([property: Required] IReadOnlyList<AuditItem> Items);

/// <summary>A request that changed something, or was refused because of who asked or how much they have.</summary>
/// <param name="At">When it was answered; for people to read.</param>
/// <param name="Principal">Who asked; left out if callers need not say who they are.</param>
/// <param name="Address">From where.</param>
/// <param name="Method">The method.</param>
/// <param name="Route">The route, without names.</param>
/// <param name="Kind">The kind of resource that it was about; left out if it was about none.</param>
/// <param name="Resource">What it was about: the names where you may overrule others, with spaces between several. A request with many names has further items.</param>
/// <param name="Status">The status of the answer.</param>
/// <param name="Code">The code of the problem that was answered; left out if there was none.</param>
/// <param name="Reason">Why, as the caller said; left out if nothing was said.</param>
public sealed record AuditItem(
    [property: Required] DateTimeOffset At,
    string? Principal,
    [property: Required] string Address,
    [property: Required] string Method,
    [property: Required] string Route,
    string? Kind,
    string? Resource,
    [property: Required] int Status,
    string? Code,
    string? Reason
);
