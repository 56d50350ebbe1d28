using System.Collections;
using System.Collections.Immutable;
using System.Collections.Specialized;
using System.Drawing;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Xml;
using LockService.Client.Workers;
using LockService.Contracts;
using Newtonsoft.Json.Linq;
using Xunit;
using JsonConvert = Newtonsoft.Json.JsonConvert;

namespace LockService.Client.Tests.Workers;

/// <summary>A value arrives whole, or the call fails before it is sent.</summary>
public sealed partial class WholeValuesTests
{
    private static readonly Paid s_paid = new() { Order = 7, Cents = 4711 };

    private static readonly Dictionary<string, object> s_lossy = new()
    {
        ["subclass in a list"] = new List<OrderEvent> { s_paid },
        ["subclass in a property"] = new { Event = (OrderEvent)s_paid },
        ["big integer"] = new { Amount = BigInteger.Pow(10, 30) },
        ["nullable big integer"] = new { Amount = (BigInteger?)5 },
        ["string builder"] = new StringBuilder("text"),
        ["exception"] = new IOException("failed"),
        ["no public member"] = new Hidden { Cents = 1 },
        ["list with a property"] = new Page { Total = 5 },
        ["list with a property, declared as a list"] = new List<int>[] { new Page { Total = 5 } },
        ["list with a property, declared as an interface"] = new IEnumerable<int>[] { new Page { Total = 5 } },
        ["groups"] = Enumerable.Range(0, 3).GroupBy(number => number % 2).ToList(),
        ["name-value collection"] = new NameValueCollection { ["a"] = "b" },
        ["stack"] = new Stack<int>([1, 2]),
        ["immutable stack"] = ImmutableStack.Create(1, 2),
        ["immutable stack, declared as an interface"] = new IImmutableStack<int>[] { ImmutableStack.Create(1, 2) },
        ["non-generic stack"] = new Stack(new ArrayList { 1, 2 }),
        ["subclass of a stack"] = new History(),
        ["group, declared as an object"] = Enumerable.Range(0, 3).GroupBy(number => number % 2).First(),
        ["list with a field"] = new Chapter { Number = 5 },
        ["XML element"] = new XmlDocument { InnerXml = "<to>ann</to>" }.DocumentElement!,
        ["enum, declared as Enum"] = new { Day = (Enum)DayOfWeek.Monday },
        ["number, declared as an interface"] = new IComparable[] { 5 },
        ["no public member, declared as an interface"] = new IMarker[] { new Hidden { Cents = 1 } },
        ["database null"] = new Dictionary<string, object> { ["column"] = DBNull.Value },
        ["struct with only computed properties"] = new { Id = new OpaqueId(4711) },
        ["half of an emoji"] = "😀"[..1],
        ["half of an emoji in a key"] = new Dictionary<string, int> { ["😀"[..1]] = 1 },
    };

    private static readonly Dictionary<string, (object Body, string Json)> s_newtonsoft = new()
    {
        ["object"] = (JObject.Parse("""{"to":"ann","order":42}"""), """{"to":"ann","order":42}"""),
        ["array"] = (new JArray(1, "a"), """[1,"a"]"""),
        ["value"] = (new JValue(1), "1"),
        ["subclass"] = (new Document(), "{}"),
        ["in a property"] = (new { data = (JToken)1 }, """{"data":1}"""),
        ["in a list"] = (new List<object> { new JValue(1) }, "[1]"),
        ["in a dictionary"] = (new Dictionary<string, object> { ["a"] = new JObject { ["b"] = 1 } }, """{"a":{"b":1}}"""),
    };

    public static TheoryData<string> LossyValues => [.. s_lossy.Keys];

    public static TheoryData<string> NewtonsoftValues => [.. s_newtonsoft.Keys];

    [Theory]
    [MemberData(nameof(LossyValues))]
    public void Value_that_JSON_would_not_preserve_is_rejected(string name) =>
        Assert.Throws<NotSupportedException>(() => Write(s_lossy[name]));

    [Theory]
    [MemberData(nameof(NewtonsoftValues))]
    public void Newtonsoft_token_is_rejected_with_two_remedies_that_work(string name)
    {
        (object body, string json) = s_newtonsoft[name];

        string error = Assert.Throws<NotSupportedException>(() => Write(body)).Message;

        Assert.Contains("JsonNode.Parse(JsonConvert.SerializeObject(body)), or add a JsonConverter", error, StringComparison.Ordinal);
        Assert.Equal(json, Write(JsonNode.Parse(JsonConvert.SerializeObject(body))).ToString());
        Assert.Equal(json, Write(body, new JsonSerializerOptions { Converters = { new TokenConverter() } }).ToString());
    }

    [Fact]
    public void Collection_in_a_variable_of_its_base_type_is_rejected_only_if_it_adds_data()
    {
        Assert.Throws<NotSupportedException>(() => Write<List<int>>(new Page { Total = 5 }));
        Assert.Equal("[2,1]", Write<IEnumerable<int>>(new Stack<int>([1, 2])).ToString());
    }

    [Fact]
    public void Iterator_with_a_parameter_is_written_as_its_items()
    {
        Assert.Equal("[7]", Write(Only(7)).ToString());

        static IEnumerable<int> Only(int item)
        {
            yield return item;
        }
    }

    [Fact]
    public void Subclass_in_a_variable_of_its_base_type_arrives_whole()
    {
        Assert.Equal(s_paid, Read<Paid>(Write<OrderEvent>(s_paid)));
        Assert.Equal(s_paid, Read<Paid>(Write<OrderEvent>(s_paid, OrderJson.Default.Options)));
    }

    [Fact]
    public void Declared_subclass_has_its_discriminator_whatever_the_type_of_the_variable()
    {
        Assert.Equal(new Circle(2), Read<Shape>(Write(new Circle(2))));
        Assert.Equal(new Circle(2), Read<Circle>(Write<Shape>(new Circle(2))));
        Assert.Equal([new Circle(2)], Read<Shape[]>(Write<Shape[]>([new Circle(2)])));
    }

    [Fact]
    public void Common_types_arrive_whole()
    {
        AssertArrives((7, "é😀"));
        AssertArrives<(int, int)?>((1, 2));
        AssertArrives(Tuple.Create(long.MaxValue, decimal.MaxValue, DateTimeOffset.UnixEpoch, Guid.NewGuid()));
        AssertArrives(KeyValuePair.Create(new Point(1, 2), new Vector2(3, 4)));
        AssertArrives(new Dictionary<string, byte[]> { ["Key"] = [0, 255] });
        AssertArrives(new { Order = 7, Failure = (Exception?)null });
        AssertArrives(new Shape());
        AssertArrives(new Money(4711));

        static void AssertArrives<T>(T value) => Assert.Equal(value, Read<T>(Write(value)));
    }

    [Fact]
    public void Members_without_a_public_setter_are_read()
    {
        var sent = new Basket { Items = { "tea" } };
        sent.Pay(new Money(4711));

        Basket received = Read<Basket>(Write(sent));

        Assert.Equal((4711, "tea", 1), (received.Paid.Cents, Assert.Single(received.Items), received.Count));
    }

    [Fact]
    public void Options_of_the_caller_apply_but_do_not_drop_fields_silently()
    {
        var options = new JsonSerializerOptions { DictionaryKeyPolicy = JsonNamingPolicy.SnakeCaseLower };

        Assert.Equal("""{"a_key":1}""", Write(new Dictionary<string, int> { ["AKey"] = 1 }, options).ToString());
        Assert.Contains(
            "IncludeFields",
            Assert.Throws<NotSupportedException>(() => Write((1, 2), options)).Message,
            StringComparison.Ordinal
        );
        Assert.Throws<NotSupportedException>(() => Write((1, 2), OrderJson.Default.Options));
        Assert.Throws<NotSupportedException>(() => Read<(int, int)>(Write((1, 2)), options));
    }

    [Fact]
    public async Task Raw_text_that_is_not_one_JSON_value_is_not_sent()
    {
        using var service = new FakeService { Next = (_, _) => Task.FromResult(new HttpResponseMessage()) };
        await using LockServiceClient client = service.NewClient();
        var text = new JsonText("1,\"priority\":9"u8.ToArray());

        await Assert.ThrowsAnyAsync<JsonException>(() => client.Queues.EnqueueAsync("q", text));
        await Assert.ThrowsAnyAsync<JsonException>(() =>
            client.Transactions.RunAsync(
                new()
                {
                    Then =
                    [
                        new()
                        {
                            PutConfig = new() { Key = "k", Value = text },
                        },
                    ],
                }
            )
        );

        Assert.Empty(service.Addresses);
    }

    private static JsonText Write<T>(T value, JsonSerializerOptions? options = null) =>
        MessageJson.Serialize(value, MessageJson.Prepare(options));

    private static T Read<T>(JsonText json, JsonSerializerOptions? options = null) =>
        MessageJson.Deserializer<T>(MessageJson.Prepare(options))(json);

    internal record OrderEvent
    {
        public int Order { get; init; }
    }

    internal sealed record Paid : OrderEvent
    {
        public int Cents { get; init; }
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    private interface IMarker;

    private sealed class Hidden : IMarker
    {
        internal int Cents { get; init; }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; init; }
    }

    private sealed class Chapter : List<int>
    {
        public int Number;
    }

    private sealed class History : Stack<int>;

    private sealed class Document : JObject;

    /// <summary>Like MongoDB's ObjectId, whose properties show only a part of its value.</summary>
    private readonly struct OpaqueId(long bits)
    {
        public long Timestamp => bits >> 32;
    }

    private sealed class TokenConverter : JsonConverter<JToken>
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAssignableTo(typeof(JToken));

        public override JToken Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JToken.Parse(JsonElement.ParseValue(ref reader).GetRawText());

        public override void Write(Utf8JsonWriter writer, JToken value, JsonSerializerOptions options) =>
            writer.WriteRawValue(JsonConvert.SerializeObject(value));
    }

    private readonly struct Money(int cents)
    {
        public int Cents { get; } = cents;
    }

    private sealed class Basket
    {
        public List<string> Items { get; } = [];

        public Money Paid { get; private set; }

        public int Count => Items.Count;

        internal void Pay(Money amount) => Paid = amount;
    }

    [JsonSerializable(typeof(OrderEvent))]
    [JsonSerializable(typeof(Paid))]
    [JsonSerializable(typeof((int, int)))]
    internal sealed partial class OrderJson : JsonSerializerContext;
}
