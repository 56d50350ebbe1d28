using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using LockService.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>A parsed lease id. The lease itself may have ended or may never have existed.</summary>
/// <remarks>
/// The id contains the names of the resource and of the lease's znode, so any instance can find the lease. It is also the secret that
/// authorizes renewal and release, so it must never appear in logs or in the state of a resource.
/// </remarks>
/// <param name="Node">The name of the lease's znode: a letter for the kind, followed by random characters.</param>
internal sealed record LeaseId(LeaseResource Resource, string Node)
{
    /// <summary>22 base64 characters have 132 bits of entropy.</summary>
    private const int RandomCharacters = 22;

    private const int NodeLength = 1 + RandomCharacters;

    private static readonly SearchValues<char> s_characters = SearchValues.Create(RandomSource.Characters);

    /// <summary>The characters that mean the same in a URL's path and query whether or not they are percent-encoded.</summary>
    private static readonly SearchValues<char> s_urlSafe = SearchValues.Create(RandomSource.Characters + ".:@~");

    internal string Path { get; } = Resource.ChildPath(Node);

    internal string Text => Format(Node, Resource.Name);

    /// <summary>
    /// Builds the response. The client may rely on the lease for <paramref name="waited"/> plus <paramref name="ttl"/> after it sent the
    /// request.
    /// </summary>
    internal LeaseGrant ToGrant(LeaseRecord record, long token, TimeSpan ttl, TimeSpan waited, DateTimeOffset expiresAt) =>
        new(Resource.Name, Text, token, record.Mode, record.Owner, ttl, waited, record.Since, expiresAt) { Permits = record.Permits };

    /// <summary>Generates a random name for a lease's znode. Names are never reused, which protects against the ABA problem.</summary>
    internal static string NewNodeName(LeaseKind kind) => kind.Code + RandomSource.Text(RandomCharacters);

    /// <summary>Distinguishes lease znodes from the other children of a resource, such as lock delays and notices.</summary>
    internal static bool IsNodeName(ReadOnlySpan<char> name) =>
        name.Length == NodeLength && LeaseKind.Of(name[0]) is not null && !name.ContainsAnyExcept(s_characters);

    /// <summary>
    /// Returns <c>node.name</c>, or <c>node~base64url(name)</c> if the name has other characters than letters, digits and <c>-_.:@~</c>.
    /// Clients can therefore paste any lease id into a URL or a JSON string without escaping it.
    /// </summary>
    internal static string Format(ReadOnlySpan<char> node, string resource) =>
        resource.AsSpan().ContainsAnyExcept(s_urlSafe)
            ? $"{node}~{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(resource))}"
            : $"{node}.{resource}";

    /// <returns>Null if the id is malformed.</returns>
    internal static LeaseId? Parse(string root, string id) =>
        NameIn(id) is { } name ? new LeaseId(new LeaseResource(root, LeaseKind.Of(id[0])!, name), id[..NodeLength]) : null;

    /// <summary>Extracts the kind of resource, such as <c>locks</c>, and its name, without checking that the lease exists.</summary>
    /// <returns>Null if the text is not a lease id, or is the id of a message lease, which contains no name.</returns>
    internal static (string Kind, string Name)? ParseResource(string id) =>
        NameIn(id) is { } name ? (LeaseKind.Of(id[0])!.Folder, name) : null;

    /// <summary>
    /// The content of the idempotency record of a grant or renewal. A retry gets the rest of its response by renewing the lease.
    /// </summary>
    internal static byte[] ToOutcome(string id) => StoredJson.Serialize(id, LeaseRecordJson.Default.String);

    internal static LeaseId FromOutcome(string root, ReadOnlyMemory<byte> json) =>
        Parse(root, StoredJson.Parse(json, LeaseRecordJson.Default.String) ?? "")
        ?? throw new JsonException("The outcome is not a lease id.");

    /// <summary>Returns the name of the resource in a lease id; null if the id is malformed.</summary>
    private static string? NameIn(string id)
    {
        if (id.Length <= NodeLength || !IsNodeName(id.AsSpan(0, NodeLength)))
        {
            return null;
        }

        string name = id[(NodeLength + 1)..];
        if (id[NodeLength] == '~' && Base64Url.IsValid(name))
        {
            name = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(name));
        }

        // Encoding the id again rejects every other spelling, so that each lease has exactly one id.
        return ResourceName.IsValid(name) && Format(id.AsSpan(0, NodeLength), name) == id ? name : null;
    }
}
