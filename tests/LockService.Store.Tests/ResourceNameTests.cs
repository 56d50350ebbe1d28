using System.Text;
using LockService.Recipes.Leases.Model;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Tests how <see cref="ResourceName"/> maps names to znode names and back.</summary>
public sealed class ResourceNameTests
{
    [Theory]
    [InlineData("report", "report")]
    [InlineData("A-Z.a_z:0@9~", "A-Z.a_z:0@9~")]
    [InlineData("équipe/ключ", "équipe%2Fключ")]
    [InlineData("𞤀/b", "%F0%9E%A4%80%2Fb")]
    [InlineData("a b+c?#,\"\\", "a b+c?#,\"\\")]
    [InlineData("a%2Fb", "a%252Fb")]
    [InlineData("\uE000\uF900\uFFFD", "%EE%80%80\uF900%EF%BF%BD")]
    public void Name_round_trips_through_its_znode_name_and_plain_names_are_unchanged(string name, string node)
    {
        Assert.True(ResourceName.IsValid(name));
        Assert.Equal((node, name), (ResourceName.ToNode(name), ResourceName.OfNode(node)));
    }

    /// <summary>If a noncanonical escape were decoded, two different znodes could be listed under the same resource name.</summary>
    [Theory]
    [InlineData("a%41")]
    [InlineData("a%2fb")]
    [InlineData("a%")]
    [InlineData("%C3%A9")]
    public void Noncanonical_znode_name_maps_to_an_invalid_resource_name(string node)
    {
        Assert.False(ResourceName.IsValid(ResourceName.OfNode(node)));
    }

    [Fact]
    public void Every_valid_character_maps_to_a_znode_name_that_ZooKeeper_accepts()
    {
        IEnumerable<string> names = Enumerable
            .Range(0, 0x10100)
            .Where(Rune.IsValid)
            .Select(char.ConvertFromUtf32)
            .Where(ResourceName.IsValid);

        Assert.DoesNotContain(names, name =>
            !NodePath.IsValid($"/{ResourceName.ToNode(name)}") || ResourceName.OfNode(ResourceName.ToNode(name)) != name
        );
    }

    [Theory]
    [InlineData("report", ".report")]
    [InlineData("a/b", "~YS9i")]
    [InlineData("a+b", "~YSti")]
    public void Lease_id_is_URL_safe_and_has_one_spelling(string name, string suffix)
    {
        string node = LeaseId.NewNodeName(LeaseKind.Lock);

        Assert.Equal(node + suffix, LeaseId.Format(node, name));
        Assert.Equal(name, LeaseId.Parse("/root", node + suffix)?.Resource.Name);
        Assert.All([".a/b", "~cmVwb3J0", "~YS9i=", "~YS 9i", "~YSB", "~_w", "~", "."], other =>
            Assert.Null(LeaseId.Parse("/root", node + other))
        );
    }
}
