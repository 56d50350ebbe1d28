using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace LockService.Client.Workers;

/// <summary>Runs callbacks that the application passes to the client.</summary>
/// <remarks>
/// A callback's result can be work that has not finished, as after a missing <c>await</c> or <c>Task.Factory.StartNew(async ...)</c>. That
/// work would run after the client has released the lock or acknowledged the message. So tasks are awaited, and results that run only
/// when they are enumerated are rejected.
/// </remarks>
internal static class Callbacks
{
    /// <summary>Marks a rejection in <see cref="Exception.Data"/>, because its documented type is also that of many other errors.</summary>
    private const string RejectionKey = "LockService.RejectedResult";

    private static readonly MethodInfo s_getResult = typeof(Task<>).GetProperty("Result")!.GetMethod!;
    private static readonly MethodInfo s_asTask = typeof(ValueTask<>).GetMethod(nameof(ValueTask<>.AsTask))!;
    private static readonly MethodInfo s_preserve = typeof(ValueTask<>).GetMethod(nameof(ValueTask<>.Preserve))!;

    /// <summary>Awaits a callback whose result is discarded, and the tasks in that result.</summary>
    /// <exception cref="InvalidOperationException">The result is running work that cannot be awaited here.</exception>
    internal static async Task AwaitAsync(Task task)
    {
        await task.ConfigureAwait(false);
        await FinishAsync(ResultOf(task), isDiscarded: true).ConfigureAwait(false);
    }

    /// <summary>Awaits a callback whose result the application gets, and the tasks in that result.</summary>
    /// <exception cref="InvalidOperationException">The result would run after the lease has ended.</exception>
    internal static async Task<T> GetResultAsync<T>(Task<T> task)
    {
        T result = await task.ConfigureAwait(false);
        return (T)(await FinishAsync(result, isDiscarded: false).ConfigureAwait(false))!;
    }

    /// <summary>Adapts a callback without a result to the overload that takes a callback with one.</summary>
    internal static Func<THandle, CancellationToken, Task<bool>> WithResult<THandle>(Func<THandle, CancellationToken, Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return async (handle, cancellationToken) =>
        {
            await AwaitAsync(work(handle, cancellationToken)).ConfigureAwait(false);
            return true;
        };
    }

    /// <summary>Whether an exception was caused by a callback's result. That is a bug in the application, which a retry would repeat.</summary>
    internal static bool IsRejection(Exception failure) => failure.GetBaseException().Data.Contains(RejectionKey);

    /// <param name="result">A callback's result.</param>
    /// <param name="isDiscarded">Whether no code gets the result, so that an iterator can never run.</param>
    /// <returns>The result, or a copy of a <see cref="ValueTask"/> that the application can await again.</returns>
    private static async Task<object?> FinishAsync(object? result, bool isDiscarded)
    {
        if (result is null)
        {
            return null;
        }

        if (IsConfiguredAwaitable(result.GetType()) || (!isDiscarded && IsLazy(result)))
        {
            throw new InvalidOperationException(
                $"The function returned a {result.GetType()}, whose work would run after the lease has ended. "
                    + "Await it inside the function, or collect its items there with ToList or ToListAsync."
            )
            {
                Data = { [RejectionKey] = true },
            };
        }

        Task[] tasks = [];
        switch (result)
        {
            case Task task:
                tasks = [task];
                break;
            case IEnumerable<Task?> several:
                tasks = [.. several.OfType<Task>()];
                break;
            case ValueTask valueTask:
                tasks = [valueTask.AsTask()];
                result = new ValueTask(tasks[0]);
                break;
            case not null when Is(result.GetType(), typeof(ValueTask<>)):
                result = Invoke(s_preserve, result.GetType(), result)!;
                tasks = [(Task)Invoke(s_asTask, result.GetType(), result)!];
                break;
        }

        await Task.WhenAll(tasks).ConfigureAwait(false);
        foreach (Task task in tasks)
        {
            await FinishAsync(ResultOf(task), isDiscarded).ConfigureAwait(false);
        }

        return result;
    }

    /// <summary>Returns the result of a task that has succeeded, or null if its type cannot hold work.</summary>
    private static object? ResultOf(Task task)
    {
        Type? type = task.GetType();
        while (type is not null && !Is(type, typeof(Task<>)))
        {
            type = type.BaseType;
        }

        // An async method without a result is a task of an empty struct.
        if (type?.GenericTypeArguments is not [Type result])
        {
            return null;
        }

        bool canHoldWork = !result.IsValueType || result.IsGenericType || result == typeof(ValueTask) || IsConfiguredAwaitable(result);
        return canHoldWork ? Invoke(s_getResult, type, task) : null;
    }

    private static bool IsConfiguredAwaitable(Type type) =>
        type == typeof(ConfiguredTaskAwaitable)
        || type == typeof(ConfiguredValueTaskAwaitable)
        || Is(type, typeof(ConfiguredTaskAwaitable<>))
        || Is(type, typeof(ConfiguredValueTaskAwaitable<>));

    /// <summary>The iterators of the compiler and of LINQ are their own enumerators. Collections are not.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "No code can enumerate through an interface that was trimmed.")]
    private static bool IsLazy(object result) =>
        result is IEnumerator or IQueryable or ParallelQuery
        || Array.Exists(result.GetType().GetInterfaces(), type =>
            Is(type, typeof(IAsyncEnumerable<>)) || Is(type, typeof(IAsyncEnumerator<>)) || Is(type, typeof(IOrderedEnumerable<>))
        );

    private static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    private static object? Invoke(MethodInfo definition, Type type, object target) =>
        ((MethodInfo)type.GetMemberWithSameMetadataDefinitionAs(definition)).Invoke(target, null);
}
