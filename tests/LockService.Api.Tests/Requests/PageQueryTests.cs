using LockService.Api.Requests;
using LockService.Recipes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Requests;

public sealed class PageQueryTests
{
    /// <summary>All that is read stays in memory until the answer is made.</summary>
    [Fact]
    public async Task A_page_of_one_level_ends_where_the_bodies_of_its_items_fill_it()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddSingleton<TakeTurnForLongAnswer>(_ => Task.CompletedTask)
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
