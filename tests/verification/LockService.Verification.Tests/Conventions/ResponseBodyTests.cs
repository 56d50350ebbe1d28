using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>Kestrel buffers each write whole, so a body that bypasses the two ways in the API's README is unbounded while it is unread.</summary>
public sealed partial class ResponseBodyTests
{
    [Fact]
    public void Only_the_two_bounded_writers_access_a_response_body() =>
        Assert.Equal(["PacedResponseStream.cs", "ResponseWriter.cs"], FilesWith(BodyAccess()));

    [Fact]
    public void Only_endpoints_with_a_PacedResponseStream_return_files() =>
        Assert.Equal(["ConsoleEndpoints.cs", "ServiceEndpoints.cs"], FilesWith(FileResult()));

    private static IEnumerable<string> FilesWith(Regex pattern) =>
        SourceTree
            .Product.Where(file => file.Path.StartsWith("src/LockService.Api/", StringComparison.Ordinal) && pattern.IsMatch(file.Text))
            .Select(file => Path.GetFileName(file.Path))
            .Order(StringComparer.Ordinal);

    [GeneratedRegex(@"\.BodyWriter\b|[Rr]esponse\s*\.(Body\b|Write|SendFile)|Results\s*\.(Text|Content|Json|Stream|ServerSentEvents)\b")]
    private static partial Regex BodyAccess();

    [GeneratedRegex(@"Results\s*\.(Bytes|\w*File)\b")]
    private static partial Regex FileResult();
}
