using LockService.Api.OpenApi;

namespace LockService.Api.Preview.Transactions;

/// <summary>OpenAPI examples for the transaction endpoint.</summary>
internal static class TransactionExamples
{
    internal static readonly Examples All = new("orders")
    {
        Requests = new Dictionary<string, string>
        {
            ["runTransaction"] = """
                { "if": [{ "counter": "stock", "atLeast": 0 }],
                  "then": [{ "increment": { "counter": "stock", "by": -1 } }, { "enqueue": { "queue": "orders", "body": { "item": 7 } } }],
                  "else": [{ "setCounter": { "counter": "stock", "value": 10 } }, { "putConfig": { "key": "shop.open", "value": true } }, { "read": { "config": "shop.colour" } }] }
                """,
        },
        Replies = new Dictionary<string, string>
        {
            ["runTransaction"] = """
                { "succeeded": true, "results": [{ "name": "stock", "value": 9, "previous": 10 }, { "messageId": "5c1e0f7a9b3d2846-7e3a91c4-5-0000000001", "duplicate": false }] }
                """,
        },
    };
}
