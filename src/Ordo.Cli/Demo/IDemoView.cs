namespace Ordo.Cli.Demo;

/// <summary>Who shows a demo while it runs.</summary>
internal interface IDemoView : IAsyncDisposable
{
    void Tell(TimeSpan at, string what);

    /// <summary>Shows how things stand; called some times a second.</summary>
    void Show(DemoState state, double rate, IReadOnlyList<DemoMember> members);
}

/// <summary>One line for each thing that happened, for output that is no terminal; null is nowhere.</summary>
internal sealed class PlainDemoView(TextWriter? output) : IDemoView
{
    public void Tell(TimeSpan at, string what) => output?.WriteLine(Line(at, what));

    public void Show(DemoState state, double rate, IReadOnlyList<DemoMember> members)
    {
        // What is seen in between is for terminals.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public static string Line(TimeSpan at, string what) => $"{at.TotalSeconds, 6:F1} s  {what}";
}
