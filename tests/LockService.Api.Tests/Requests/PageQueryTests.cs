using LockService.Api.Http;
using LockService.Api.Limits;
using LockService.Api.Requests;
using LockService.Store.Reads;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Api.Tests.Requests;

public sealed class PageQueryTests
{
    /// <summary>All values that are read stay in memory until the response is built.</summary>
    [Fact]
    public async Task Page_with_a_delimiter_ends_when_its_values_reach_the_size_limit()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddSingleton(_ => new UnreadResponseLimiter(
                new ResponseWriter(1 << 20, _ => "", TimeProvider.System, NullLogger<ResponseWriter>.Instance)
            ))
            .BuildServiceProvider();
        var context = new DefaultHttpContext { RequestServices = services };
        context.Request.QueryString = new QueryString("?delimiter=/&limit=50");

        Page<string> page = await (await PageQuery.BindAsync(context)).ReadAsync(
            (_, after, _) => Task.FromResult(new Page<string>([after + "a"], after + "a")),
            name => name,
            hasBodies: true
        );

        Assert.Equal(["a"], page.Items);
        Assert.Equal("a", page.Next);
    }
}
