using System.Text;
using LockService.Simulation.Scenarios;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests;

public sealed class ScheduleTests
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    [Fact]
    public Task Each_time_has_one_message_however_many_instances_there_are() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination[] instances = [site.Start(), site.Start(), site.Start()];

            ScheduleState set = await instances[0].Schedules.SetAsync("s", Every(5), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(57));

            Assert.Equal(site.Clock.GetUtcNow().AddSeconds(-52), set.NextAt, TimeSpan.FromMilliseconds(10));
            IReadOnlyList<LeasedMessage> messages = await TakeAsync(instances[1]);
            Assert.Equal(11, messages.Count);
            Assert.All(messages.Index(), one =>
                Assert.Equal(set.NextAt.AddSeconds(5 * one.Index), one.Item.EnqueuedAt, TimeSpan.FromMilliseconds(50))
            );
            ScheduleState? state = await instances[2].Schedules.GetAsync("s", s_never);
            Assert.Equal(
                (set.NextAt.AddSeconds(50), set.NextAt.AddSeconds(55), messages[^1].MessageId),
                (state!.LastAt!.Value, state.NextAt, state.LastMessageId)
            );
        });

    [Fact]
    public Task Another_instance_enqueues_at_once_when_the_elected_one_cannot() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork[] networks = [site.NewNetwork(), site.NewNetwork()];
            Coordination[] instances = [site.Start(network: networks[0]), site.Start(network: networks[1])];
            ScheduleState set = await instances[0].Schedules.SetAsync("s", Every(5), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(3));
            int elected = string.CompareOrdinal(instances[0].InstanceId, instances[1].InstanceId) < 0 ? 0 : 1;

            networks[elected].Stall(TimeSpan.FromSeconds(8));
            await site.PassAsync(TimeSpan.FromSeconds(20));

            IReadOnlyList<LeasedMessage> messages = await TakeAsync(instances[1 - elected]);
            Assert.Equal(4, messages.Count);
            Assert.InRange(messages[0].EnqueuedAt - set.NextAt, TimeSpan.Zero, TimeSpan.FromSeconds(1.5));
        });

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public Task All_times_of_an_outage_have_one_message_or_none_as_it_is_set(bool skips, int expected) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination gone = site.Start();
            ScheduleState set = await gone.Schedules.SetAsync("s", Every(20) with { SkipsMissed = skips }, null, s_never);
            await gone.DisposeAsync();
            await site.PassAsync(TimeSpan.FromSeconds(95));

            Coordination next = site.Start();
            await site.PassAsync(TimeSpan.FromSeconds(3));

            Assert.Equal(expected, (await TakeAsync(next)).Count);
            Assert.Equal(set.NextAt.AddSeconds(80), (await next.Schedules.GetAsync("s", s_never))!.NextAt);
        });

    [Fact]
    public Task Times_that_came_while_an_instance_was_started_again_are_not_missed() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination gone = site.Start();
            await gone.Schedules.SetAsync("s", Every(2) with { SkipsMissed = true }, null, s_never);
            await gone.DisposeAsync();
            await site.PassAsync(TimeSpan.FromSeconds(7));

            Coordination next = site.Start();
            await site.PassAsync(TimeSpan.FromSeconds(3.5));

            Assert.Equal(5, (await TakeAsync(next)).Count);
        });

    [Fact]
    public Task Whoever_sets_a_schedule_at_each_start_does_not_put_it_off() =>
        Scenario.PlayAsync(async site =>
        {
            Schedules schedules = site.Start().Schedules;
            ScheduleState first = await schedules.SetAsync("s", Every(60), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(40));

            ScheduleState same = await schedules.SetAsync("s", Every(60) with { Queue = "other" }, null, s_never);
            ScheduleState another = await schedules.SetAsync("s", Every(30), null, s_never);

            Assert.Equal(first.NextAt, same.NextAt);
            Assert.Equal(first.NextAt.AddSeconds(10), another.NextAt, TimeSpan.FromMilliseconds(100));
        });

    [Fact]
    public Task A_full_queue_gets_the_message_as_soon_as_it_has_room() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            await instance.Queues.SetAsync("q", new QueueSettings { MaxLength = 1 }, StateCondition.None, null, s_never);
            await instance.Schedules.SetAsync("s", Every(5), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(13));

            string[] lease = [Assert.Single(await TakeAsync(instance)).LeaseId];
            Assert.Empty(await instance.Queues.AckAsync("q", lease, null, s_never));
            await site.PassAsync(TimeSpan.FromSeconds(1.5));

            Assert.Single(await TakeAsync(instance));
        });

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public Task A_wall_clock_of_an_instance_that_is_an_hour_off_changes_no_time(int hours) =>
        Scenario.PlayAsync(async site =>
        {
            await using var wrong = new Coordination(
                site.Options(),
                new QueueTimeTests.WrongClock(site.Clock, TimeSpan.FromHours(hours)),
                NullLoggerFactory.Instance
            );

            ScheduleState set = await wrong.Schedules.SetAsync("s", Every(5), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(7));

            Assert.Equal(site.Clock.GetUtcNow().AddSeconds(-2), set.NextAt, TimeSpan.FromMilliseconds(50));
            Assert.Single(await TakeAsync(wrong));
        });

    [Fact]
    public Task A_removed_schedule_enqueues_nothing_and_one_that_is_made_again_begins_anew() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            await instance.Schedules.SetAsync("s", Every(5), null, s_never);
            Assert.True(await instance.Schedules.RemoveAsync("s", null, s_never));
            Assert.False(await instance.Schedules.RemoveAsync("s", null, s_never));
            await site.PassAsync(s_minute);
            Assert.Empty(await TakeAsync(instance));

            await instance.Schedules.SetAsync("s", Every(5), null, s_never);
            await site.PassAsync(TimeSpan.FromSeconds(6));

            Assert.Single(await TakeAsync(instance));
        });

    [Fact]
    public Task There_is_an_end_to_how_many_schedules_there_can_be() =>
        Scenario.PlayAsync(async site =>
        {
            Schedules schedules = site.Start().Schedules;
            await Task.WhenAll(
                Enumerable.Range(0, Schedules.MaxSchedules).Select(number => schedules.SetAsync($"s{number}", Every(3600), null, s_never))
            );

            await Assert.ThrowsAsync<QuotaExceededException>(() => schedules.SetAsync("one-more", Every(3600), null, s_never));
            Assert.NotNull(await schedules.SetAsync("s7", Every(60), null, s_never));
        });

    [Theory]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("{'settings':{},'progress':{}}")]
    [InlineData("{'settings':{'queue':'q','message':{'body':'MQ=='},'times':{}},'progress':{}}")]
    [InlineData("{'settings':{'queue':'q','message':{'body':'MQ=='},'times':{'cron':'x','timeZone':'UTC'}},'progress':{}}")]
    public Task A_node_that_is_no_schedule_does_not_spoil_the_list_of_the_others(string data) =>
        Scenario.PlayAsync(async site =>
        {
            Schedules schedules = site.Start().Schedules;
            await schedules.SetAsync("a", Every(60), null, s_never);
            await site.Observer.CreateAsync("/lockservice/schedules/b", Encoding.ASCII.GetBytes(data.Replace('\'', '"')));
            await schedules.SetAsync("c", Every(60), null, s_never);

            Assert.Equal(["a", "c"], (await schedules.ListAsync("", "", 100, s_never)).Items.Select(item => item.Name));
        });

    [Fact]
    public Task Messages_are_charged_to_whoever_set_the_schedule_last_though_several_did_at_once() =>
        Scenario.PlayAsync(async site =>
        {
            Schedules schedules = site.Start().Schedules;
            var all = new List<Task>();
            foreach (int number in (int[])[1, 2, 3])
            {
                StoreAccount.Current = $"owner-{number}";
                all.Add(schedules.SetAsync("s", Every(60 + number), null, s_never));
            }

            await Task.WhenAll(all);

            string stored = Encoding.UTF8.GetString((await site.Observer.GetDataAsync("/lockservice/schedules/s"))!.Data.Span);
            Assert.Contains("owner-3", stored, StringComparison.Ordinal);
        });

    private static ScheduleSettings Every(int seconds) =>
        new(
            "q",
            new NewMessage(Encoding.ASCII.GetBytes("1")),
            new ScheduleTimes { Interval = TimeSpan.FromSeconds(seconds) },
            SkipsMissed: false
        );

    private static Task<IReadOnlyList<LeasedMessage>> TakeAsync(Coordination instance) =>
        instance.Queues.DequeueAsync("q", 100, TimeSpan.Zero, s_minute, null, s_never);
}
