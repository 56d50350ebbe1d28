namespace LockService.Api.Requests;

/// <summary>
/// Declares an endpoint's body type for the OpenAPI document. The framework's own metadata would also make routing reject requests by
/// Content-Type, including those with an empty body, which <c>curl -d ''</c> sends as a form.
/// </summary>
/// <param name="Body">The body's type.</param>
/// <param name="IsOptional">Returns whether the body may be omitted. It is a function so that the check does not run at start-up.</param>
internal sealed record JsonBodyMetadata(Type Body, Func<bool> IsOptional);
