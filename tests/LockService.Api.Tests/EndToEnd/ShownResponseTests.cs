using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Shows that the comparison detects incorrect documentation.</summary>
public sealed class ShownResponseTests
{
    private const string Response = """{"name":"a","leaseId":"x1","holders":[{"owner":"ann","remainingMs":1}],"code":"/problems/a"}""";

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("text")]
    [InlineData("""{"name":"b", …}""")]
    [InlineData("""{"name":"a","other":1, …}""")]
    [InlineData("""{"name":"a","leaseId":1, …}""")]
    [InlineData("""{"holders":[], …}""")]
    [InlineData("""{"holders":[{"owner":"ann"}], …}""")]
    [InlineData("""{"holders":[{"owner":"bob", …}], …}""")]
    public void Difference_is_detected(string shown) => Assert.NotEmpty(ShownResponse.Difference(shown, Response));

    [Theory]
    [InlineData("""{"name":"a", …}""")]
    [InlineData("""{"leaseId":"y…","holders":[{"owner":"ann","remainingMs":2}], …}""")]
    [InlineData(Response)]
    public void Volatile_values_are_ignored(string shown) => Assert.Empty(ShownResponse.Difference(shown, Response));
}
