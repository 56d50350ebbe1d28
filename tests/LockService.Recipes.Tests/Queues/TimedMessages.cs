using LockService.Recipes.Queues;
using LockService.Recipes.Testing;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Numbered messages, and the tolerance for their delays and TTLs.</summary>
internal static class TimedMessages
{
    /// <summary>How late a delay or TTL may end: one second, as docs/reference/limits.md states, plus a timer tick.</summary>
    internal static readonly TimeSpan s_late = TimeSpan.FromSeconds(1.1);

    internal static NewMessage Message(int number) => new(TestMessages.Bodies(number)[0]);
}
