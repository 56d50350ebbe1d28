using System.Reflection;
using System.Text;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Transactions;
using LockService.Contracts.Queues;
using LockService.Contracts.Validation;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>A list above its maximum is rejected without being deserialized. In a body, LIST stands for about 1 MiB of items.</summary>
public sealed class ListLimitsTests
{
    private const int Items = 340_000;

    /// <summary>Enough for an error, and far less than one byte for each item.</summary>
    private const int MaxAllocatedBytes = 64 * 1024;

    [Theory]
    [InlineData("""{"messages":[LIST]}""")]
    [InlineData("""{"m\u0065ssages":[LIST]}""")]
    [InlineData("""{"messages":null,"messages":[LIST]}""")]
    [InlineData("""{"unknown":{"messages":[]},"delayMs":"x","messages":[LIST]}""")]
    public void Long_list_is_rejected_with_its_length(string json) =>
        Assert.Equal("messages must have 1 to 100 items, but has 340000.", ErrorOf(ParseCheaply<EnqueueRequest>(json, "{}")));

    [Fact]
    public void Long_list_of_strings_is_rejected_with_its_length() =>
        Assert.Equal(
            "leaseIds must have 1 to 100 items, but has 340000.",
            ErrorOf(ParseCheaply<AckRequest>("""{"leaseIds":[LIST]}""", "\"\""))
        );

    [Theory]
    [InlineData("""{"if":[LIST]}""", "if must have at most 100 items, but has 340000.", null)]
    [InlineData(
        """{"then":[7,{"enqueue":{"messages":[LIST]}}]}""",
        "then[1].enqueue.messages must have 1 to 100 items, but has 340000.",
        1
    )]
    [InlineData("""{"else":[{"ack":{"leaseIds":[LIST]}}]}""", "else[0].ack.leaseIds must have 1 to 100 items, but has 340000.", 0)]
    public void Long_list_in_a_transaction_is_rejected_with_its_path_and_operation(string json, string expected, int? index)
    {
        RequestErrors errors = ParseCheaply<TransactionRequest>(json, "{}");

        Assert.Equal((expected, index), (ErrorOf(errors), errors.Index));
    }

    [Fact]
    public void Metadata_with_more_entries_than_can_fit_is_rejected()
    {
        string entries = string.Join(',', Enumerable.Range(0, 80_000).Select(i => $"\"{i}\":\"\""));

        RequestErrors errors = ParseCheaply<AcquireRequest>("{\"metadata\":{" + entries + "}}", item: "");

        Assert.Equal("metadata must have at most 4096 bytes as JSON in UTF-8, but has 80000 entries.", ErrorOf(errors));
    }

    [Fact]
    public void List_of_the_maximum_length_and_long_list_inside_a_message_are_accepted()
    {
        string messages = string.Join(',', Enumerable.Repeat("""{"body":1}""", EnqueueRequest.MaxMessages));
        string numbers = string.Join(',', Enumerable.Range(0, 1_000));

        Assert.True(Parse<EnqueueRequest>(Encoding.UTF8.GetBytes($$"""{"messages":[{{messages}}]}""")).None);
        Assert.True(Parse<EnqueueRequest>(Encoding.UTF8.GetBytes($$$"""{"body":{"messages":[{{{numbers}}}]}}""")).None);
    }

    [Theory]
    [InlineData("""{"messages":[{},{}""")]
    [InlineData("""{"messages":[{"\ud800 and a long name":1}]}""")]
    [InlineData("""{"mess\ud800ages":1}""")]
    [InlineData("[{}]")]
    [InlineData(" ")]
    public void Malformed_body_is_an_invalid_request(string json)
    {
        ProblemException rejection = Assert.Throws<ProblemException>(() => Parse<EnqueueRequest>(Encoding.UTF8.GetBytes(json)));

        Assert.Equal(ProblemKind.InvalidRequest, rejection.Problem.Kind);
    }

    [Fact]
    public void Every_list_and_dictionary_of_a_request_has_a_limit()
    {
        PropertyInfo[] lists =
        [
            .. typeof(ContractJson)
                .Assembly.GetExportedTypes()
                .SelectMany(type => type.GetProperties())
                .Where(property => property.SetMethod?.ReturnParameter.GetRequiredCustomModifiers() is [])
                .Where(property => property.PropertyType.IsAssignableTo(typeof(System.Collections.IEnumerable)))
                .Where(property => property.PropertyType != typeof(string)),
        ];

        Assert.NotEmpty(lists);
        Assert.All(lists, list =>
            Assert.Contains(list.GetCustomAttributes(), limit => limit is ItemCountAttribute or MaxJsonBytesAttribute)
        );
    }

    private static RequestErrors ParseCheaply<T>(string json, string item)
        where T : class, new()
    {
        byte[] body = Encoding.UTF8.GetBytes(
            json.Replace("LIST", string.Join(',', Enumerable.Repeat(item, Items)), StringComparison.Ordinal)
        );

        // The first call also builds the type's metadata.
        Parse<T>(body);
        long before = GC.GetAllocatedBytesForCurrentThread();
        RequestErrors errors = Parse<T>(body);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocatedBytes);
        return errors;
    }

    private static RequestErrors Parse<T>(byte[] body)
        where T : class, new()
    {
        var errors = new RequestErrors();
        JsonBodyReader<T>.Parse(body, "application/json", errors, new());
        return errors;
    }

    private static string ErrorOf(RequestErrors errors) => Assert.Single(errors.ByField.Select(error => $"{error.Key} {error.Value[0]}"));
}
