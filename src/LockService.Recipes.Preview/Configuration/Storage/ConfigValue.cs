namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>A version of a configuration key, with its body.</summary>
/// <param name="State">The version.</param>
/// <param name="Body">The body; null if the caller already has it or did not request it.</param>
public sealed record ConfigValue(ConfigState State, ReadOnlyMemory<byte>? Body);
