namespace LockService.EmbeddedStore.Access;

/// <summary>One identity of a client, which ACL entries are matched against. A client can have several.</summary>
/// <param name="Scheme"><c>ip</c> or <c>digest</c>.</param>
/// <param name="Id">An IP address, or <c>user:hash</c> for the digest scheme.</param>
internal sealed record Identity(string Scheme, string Id);
