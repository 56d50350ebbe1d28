namespace LockService.Api.Connections;

/// <summary>The files of one certificate, and the configuration section that names them.</summary>
internal sealed record CertificateFiles(string Setting, string Path, string? KeyPath, string? Password);
