using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>A resource whose stored data cannot be read, because another program or a newer version wrote it. DELETE discards it, unless it is a group.</summary>
/// <param name="Name">The name of the resource.</param>
/// <param name="Error">What is wrong, and how to fix it.</param>
public sealed record UnreadableReply([property: Required] string Name, [property: Required] string Error);
