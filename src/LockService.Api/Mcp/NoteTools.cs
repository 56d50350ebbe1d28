namespace LockService.Api.Mcp;

/// <summary>What agents write down for each other, in shared configuration, and count.</summary>
internal static class NoteTools
{
    private static readonly ToolArgument s_name = new("name", "string", "The note. Agree on names, such as shop.decisions.")
    {
        IsRequired = true,
    };

    internal static IReadOnlyList<AgentTool> All { get; } =
    [
        new("read_note", HttpMethods.Get, "/v1/config/{name}")
        {
            Description = "Read a note that agents share: decisions, findings, who does what.",
            Arguments = [s_name, new("version", "integer", "An earlier version, to see or to restore it. list_note_versions has them.")],
            Hint = "To change this note, give its etag to write_note.",
        },
        new("write_note", HttpMethods.Put, "/v1/config/{name}")
        {
            Description =
                "Write a note for other agents, or replace one that you have read. If somebody else has changed it since, nothing is written, and you are told. Earlier versions are kept.",
            Arguments =
            [
                s_name,
                new("text", "string", "The whole note. At most 512 KiB.")
                {
                    IsRequired = true,
                    Put = (request, value) => request.Text = value?.ToString(),
                },
                new("comment", "string", "Who you are, and what you changed: 1 to 200 characters on one line.")
                {
                    IsRequired = true,
                    Put = (request, value) => request.Query.Add("comment", value?.ToString() ?? ""),
                },
                new("etag", "string", "The etag of the note as you have read it. Leave it out for a new note.")
                {
                    Put = (request, value) =>
                    {
                        if (value is null)
                        {
                            request.Headers.IfNoneMatch = "*";
                        }
                        else
                        {
                            request.Headers.IfMatch = $"\"{value}\"";
                        }
                    },
                },
            ],
        },
        new("list_notes", HttpMethods.Get, "/v1/config")
        {
            Description = "See which notes there are, and who changed them last, when and why (comment).",
            Arguments = ToolArgument.Page("notes"),
        },
        new("list_note_versions", HttpMethods.Get, "/v1/config/{name}/history")
        {
            Description = "See who has changed a note, when and why, newest first. read_note reads an earlier version.",
            Arguments = [s_name],
        },
        new("increment_counter", HttpMethods.Post, "/v1/counters/{name}/increment")
        {
            Description = "Count, or get a number that nobody else gets, such as the next migration's. The answer has the new value.",
            Arguments =
            [
                new("name", "string", "The counter, such as migrations.") { IsRequired = true },
                new("by", "integer", "What to add. May be negative; 0 only reads.") { Default = 1 },
                ToolArgument.Key,
            ],
        },
    ];
}
