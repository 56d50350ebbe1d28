using LockService.EmbeddedStore.Access;
using LockService.EmbeddedStore.Connections;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Requests;

/// <summary>Handles the <c>auth</c> request.</summary>
internal static class IdentityHandler
{
    // auth: int type, ustring scheme, buffer auth
    internal static ErrorCode Authenticate(ref JuteReader reader, ClientConnection caller)
    {
        reader.ReadInt();
        string scheme = reader.ReadString();
        byte[] credentials = reader.ReadBuffer();
        if (scheme != AccessRules.Digest)
        {
            // Every connection already has its IP identity, so authenticating with that scheme changes nothing.
            return scheme == AccessRules.Ip ? ErrorCode.Ok : ErrorCode.AuthFailed;
        }

        Identity identity = AccessRules.DigestOf(credentials);
        if (!caller.Identities.Contains(identity))
        {
            caller.Identities.Add(identity);
        }

        return ErrorCode.Ok;
    }
}
