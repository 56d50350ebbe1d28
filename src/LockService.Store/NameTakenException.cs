namespace LockService.Store;

/// <summary>The member or participant name is in use by another principal. The request was not applied.</summary>
public sealed class NameTakenException(string name, string resource)
    : CoordinationException($"The name '{name}' in '{resource}' is in use by another principal. Choose a different name.");
