namespace LockService.Recipes.Store;

/// <summary>Steps of a call that come after one that has had its effect. Their failures would say that nothing was done.</summary>
internal static class LaterSteps
{
    /// <summary>Waits for such a step.</summary>
    /// <param name="step">The step.</param>
    /// <param name="message">What was done before, and what was not.</param>
    /// <exception cref="EffectUnknownException">It has failed, for whatever reason.</exception>
    internal static async Task AfterEffectAsync(this Task step, string message)
    {
        try
        {
            await step.ConfigureAwait(false);
        }
        catch (CoordinationException e) when (e is not EffectUnknownException)
        {
            throw new EffectUnknownException(message, e);
        }
    }

    /// <inheritdoc cref="AfterEffectAsync(Task, string)"/>
    internal static async Task<T> AfterEffectAsync<T>(this Task<T> step, string message)
    {
        await ((Task)step).AfterEffectAsync(message).ConfigureAwait(false);
        return await step.ConfigureAwait(false);
    }
}
