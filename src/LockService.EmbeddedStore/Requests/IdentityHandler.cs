using LockService.EmbeddedStore.Access;
using LockService.EmbeddedStore.Connections;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Requests;

/// <summary>Handles the <c>auth</c> and <c>whoAmI</c> requests.</summary>
internal static class IdentityHandler
{
    // auth: int type, ustring scheme, buffer auth
    internal static ErrorCode Authenticate(ref JuteReader reader, ClientConnection caller, string? superDigest)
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
            caller.Identities.AddRange(identity.Id == superDigest ? [Identity.Super, identity] : [identity]);
        }

        return ErrorCode.Ok;
    }

    // whoAmI: no body; reply: vector<ClientInfo>, each ustring authScheme, ustring user
    internal static ErrorCode WhoAmI(ClientConnection caller, JuteWriter reply)
    {
        reply.WriteInt(caller.Identities.Count);
        foreach (Identity identity in caller.Identities)
        {
            reply.WriteString(identity.Scheme);
            reply.WriteString(identity.Name);
        }

        return ErrorCode.Ok;
    }
}
