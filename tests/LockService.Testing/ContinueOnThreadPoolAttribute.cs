using System.Reflection;
using Xunit.Sdk;

namespace LockService.Testing;

/// <summary>Makes the <c>await</c> continuations of an assembly's tests run on the thread pool, as they do in the service.</summary>
/// <remarks>
/// xUnit 2 runs each test under its own synchronization context, which starts a new thread for every continuation unless it finds an
/// outer context to post to. The recipes do not use <c>ConfigureAwait(false)</c>, so their tests would start tens of thousands of threads.
/// </remarks>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class ContinueOnThreadPoolAttribute : BeforeAfterTestAttribute
{
    /// <inheritdoc/>
    public override void Before(MethodInfo methodUnderTest) =>
        SynchronizationContext.SetSynchronizationContext(new SynchronizationContext());
}
