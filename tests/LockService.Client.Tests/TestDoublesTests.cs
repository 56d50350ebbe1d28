using System.Linq.Expressions;
using System.Reflection;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Preview.RateLimits;
using Moq;
using NSubstitute;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Checks that an application's tests can replace every public call and construct every result, without access to internals.</summary>
public sealed class TestDoublesTests
{
    /// <summary>Applications use these classes through another library's abstraction, and replace that.</summary>
    private static readonly Type[] s_adapters =
    [
        typeof(DistributedLockProvider),
        typeof(DistributedRateLimiter),
        typeof(LockServiceHealthCheck),
    ];

    /// <summary>The members that a fake reports as missing when its caller used a helper that is built on them.</summary>
    private static readonly Dictionary<string, string> s_builtOn = new()
    {
        ["WithLockAsync"] = "AcquireAsync",
        ["RunWhileLeaderAsync"] = "CampaignAsync",
    };

    /// <summary>Every public class that is not just data, so a new class is covered without a change here.</summary>
    public static TheoryData<Type> Classes =>
        [.. typeof(LockServiceClient).Assembly.ExportedTypes.Where(type => !type.IsAbstract && !IsData(type)).Except(s_adapters)];

    [Theory]
    [MemberData(nameof(Classes))]
    public void Moq_replaces_every_member(Type type) => Assert.All(MembersOf(type), member =>
        {
            object?[] arguments = ArgumentsOf(member);
            ParameterExpression target = Expression.Parameter(type);
            IEnumerable<Expression> constants = member
                .GetParameters()
                .Select(p => Expression.Constant(arguments[p.Position], p.ParameterType));
            LambdaExpression call = Expression.Lambda(
                typeof(Action<>).MakeGenericType(type),
                Expression.Call(target, member, constants),
                target
            );
            Mock mock = NewMock(type);
            var setup = (Moq.Language.IThrows)mock.GetType().GetMethod("Setup", [call.GetType()])!.Invoke(mock, [call])!;

            setup.Throws<ReplacedException>();

            Assert.Throws<ReplacedException>(() => Invoke(mock.Object, member, arguments));
        });

    [Theory]
    [MemberData(nameof(Classes))]
    public void NSubstitute_replaces_every_member(Type type) => Assert.All(MembersOf(type), member =>
        {
            object?[] arguments = ArgumentsOf(member);
            object substitute = Substitute.For([type], []);

            substitute.When(target => Invoke(target, member, arguments)).Throw<ReplacedException>();

            Assert.Throws<ReplacedException>(() => Invoke(substitute, member, arguments));
        });

    [Theory]
    [MemberData(nameof(Classes))]
    public Task Member_that_a_fake_does_not_override_works_without_a_service_or_names_itself(Type type) =>
        Assert.AllAsync(MembersOf(type), async member =>
        {
            // A subclass in another assembly, all of whose members run the inherited code.
            Mock fake = NewMock(type);
            fake.CallBase = true;
            string name = member.Name.Replace("get_", "", StringComparison.Ordinal);

            Exception? failure = await Record.ExceptionAsync(() => AwaitAsync(Invoke(fake.Object, member, ArgumentsOf(member))));

            bool needsService = type.IsAssignableTo(typeof(LeaseHandle))
                ? member.ReturnType == typeof(Task)
                : name is not ("Dispose" or "DisposeAsync");
            if (needsService)
            {
                string message = Assert.IsType<NotSupportedException>(failure).Message;
                Assert.Contains($"does not implement {s_builtOn.GetValueOrDefault(name, name)}.", message, StringComparison.Ordinal);
            }
            else
            {
                Assert.Null(failure);
            }
        });

    [Fact]
    public void Every_result_and_exception_has_a_public_constructor_and_no_hidden_setter() =>
        Assert.All(
            typeof(LockServiceClient)
                .Assembly.ExportedTypes.Concat(typeof(Problem).Assembly.ExportedTypes)
                .Where(type => !type.IsAbstract && (IsData(type) || type.IsAssignableTo(typeof(LeaseHandle)))),
            type =>
            {
                Assert.NotEmpty(type.GetConstructors());
                Assert.DoesNotContain(type.GetProperties(), property => property.SetMethod is { IsPublic: false });
            }
        );

    [Fact]
    public async Task Parts_of_a_substituted_client_are_substitutes()
    {
        LockServiceClient client = Substitute.For<LockServiceClient>();
        client.Counters.IncrementAsync("orders").Returns(new IncrementReply("orders", 42, 41));

        Assert.Equal(42, (await client.Counters.IncrementAsync("orders")).Value);
    }

    [Fact]
    public async Task Function_under_a_mocked_lock_runs_and_releases_the_handle()
    {
        var handle = new Mock<LockHandle>();
        handle.Setup(held => held.FencingToken).Returns(7);
        var locks = new Mock<LockClient> { CallBase = true };
        locks.Setup(client => client.AcquireAsync("report")).ReturnsAsync(handle.Object);

        Assert.Equal(7, await locks.Object.WithLockAsync("report", (held, _) => Task.FromResult(held.FencingToken)));

        handle.Verify(held => held.DisposeAsync());
    }

    [Fact]
    public async Task Rate_limiter_calls_a_mocked_client()
    {
        var limits = new Mock<RateLimitClient>();
        limits
            .Setup(client => client.TakeAsync("sms", It.IsAny<TakeRateLimitRequest>(), It.IsAny<CancellationToken>()))
            .Throws<ReplacedException>();
        await using var limiter = new DistributedRateLimiter(
            limits.Object,
            "sms",
            new() { PermitLimit = 1, Window = TimeSpan.FromHours(1) }
        );

        await Assert.ThrowsAsync<ReplacedException>(() => limiter.AcquireAsync().AsTask());
    }

    private static bool IsData(Type type) =>
        type.GetMethod("<Clone>$") is not null || type.IsAssignableTo(typeof(Exception)) || type == typeof(ResourceList<>);

    private static Mock NewMock(Type type) => (Mock)Activator.CreateInstance(typeof(Mock<>).MakeGenericType(type))!;

    /// <summary>The public methods and property getters, except those of <see cref="object"/>.</summary>
    private static IEnumerable<MethodInfo> MembersOf(Type type) =>
        type.GetMethods()
            .Where(method => method.GetBaseDefinition().DeclaringType != typeof(object))
            .Select(method => method.IsGenericMethod ? method.MakeGenericMethod(typeof(string)) : method);

    private static object? Invoke(object target, MethodInfo member, object?[] arguments) =>
        member.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);

    private static Task AwaitAsync(object? result) =>
        result switch
        {
            Task task => task,
            ValueTask task => task.AsTask(),
            IAsyncEnumerable<object> stream => stream.AnyAsync().AsTask(),
            _ => Task.CompletedTask,
        };

    private static object?[] ArgumentsOf(MethodInfo member) => [.. member.GetParameters().Select(p => SampleOf(p.ParameterType))];

    private static object? SampleOf(Type type)
    {
        if (type == typeof(string))
        {
            return "name";
        }

        if (type.IsArray || type.IsInterface)
        {
            return Array.CreateInstance(type.GetElementType() ?? type.GenericTypeArguments[0], 0);
        }

        if (type.GetMethod("Invoke") is { } function)
        {
            IEnumerable<ParameterExpression> parameters = function.GetParameters().Select(p => Expression.Parameter(p.ParameterType));
            return Expression.Lambda(type, Expression.Default(function.ReturnType), parameters).Compile();
        }

        return Activator.CreateInstance(type);
    }

    private sealed class ReplacedException : Exception;
}
