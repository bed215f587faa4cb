namespace Ordo.Cli.Demo;

/// <summary>Displays the progress of the demo.</summary>
internal interface IDemoView : IAsyncDisposable
{
    void WriteEvent(TimeSpan elapsed, string message);

    /// <summary>Shows the current status. The demo calls this method several times per second.</summary>
    void Render(DemoStatistics statistics, double rate, IReadOnlyList<DemoMember> members);
}

/// <summary>Prints one line per event, for redirected output. With a null writer, it prints nothing.</summary>
internal sealed class PlainDemoView(TextWriter? output) : IDemoView
{
    public void WriteEvent(TimeSpan elapsed, string message) => output?.WriteLine(FormatEvent(elapsed, message));

    public void Render(DemoStatistics statistics, double rate, IReadOnlyList<DemoMember> members)
    {
        // Only a terminal shows the live status.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public static string FormatEvent(TimeSpan elapsed, string message) => $"{elapsed.TotalSeconds, 6:F1} s  {message}";
}
