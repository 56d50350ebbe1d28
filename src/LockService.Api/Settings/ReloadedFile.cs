namespace LockService.Api.Settings;

/// <summary>The last valid content of a file that <see cref="FileReloader"/> watches.</summary>
internal sealed class ReloadedFile<T>(T content)
    where T : class
{
    private volatile T _content = content;

    internal T Content
    {
        get => _content;
        set => _content = value;
    }
}
