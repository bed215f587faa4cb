namespace Ordo.Cli.Demo;

/// <summary>Who shows a demo while it runs.</summary>
internal interface IDemoView : IAsyncDisposable
{
    void WriteEvent(TimeSpan elapsed, string message);

    /// <summary>Shows how things stand; called some times a second.</summary>
    void Render(DemoStatistics statistics, double rate, IReadOnlyList<DemoMember> members);
}

/// <summary>One line for each thing that happened, for output that is no terminal; null is nowhere.</summary>
internal sealed class PlainDemoView(TextWriter? output) : IDemoView
{
    public void WriteEvent(TimeSpan elapsed, string message) => output?.WriteLine(FormatEvent(elapsed, message));

    public void Render(DemoStatistics statistics, double rate, IReadOnlyList<DemoMember> members)
    {
        // What is seen in between is for terminals.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public static string FormatEvent(TimeSpan elapsed, string message) => $"{elapsed.TotalSeconds, 6:F1} s  {message}";
}
