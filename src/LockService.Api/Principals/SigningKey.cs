using Microsoft.IdentityModel.Tokens;

namespace LockService.Api.Principals;

/// <summary>One key of an identity provider.</summary>
/// <param name="Key">The public key.</param>
/// <param name="Algorithm">The only algorithm with which it may be used, or null if the key does not declare one.</param>
internal sealed record SigningKey(SecurityKey Key, string? Algorithm);
