using Spectre.Console;
using Spectre.Console.Rendering;

namespace Ordo.Cli.Demo;

/// <summary>Redraws the members, ID statistics and recent events in place. It fits an 80 by 24 terminal.</summary>
internal sealed class LiveDemoView : IDemoView
{
    private const int MaxEventLines = 11; // This many lines fit below the table of three members.
    private const int MaxColumns = 79;

    private readonly Lock _lock = new();
    private readonly Queue<string> _eventLines = new();
    private readonly TaskCompletionSource _endDisplaySource = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _displayTask;
    private IRenderable _frame = new Text("starting three members");
    private LiveDisplayContext? _displayContext;

    public LiveDemoView() =>
        _displayTask = AnsiConsole
            .Live(_frame)
            .StartAsync(context =>
            {
                _displayContext = context;
                return _endDisplaySource.Task;
            });

    public void WriteEvent(TimeSpan elapsed, string message)
    {
        lock (_lock)
        {
            _eventLines.Enqueue(PlainDemoView.FormatEvent(elapsed, message));
            if (_eventLines.Count > MaxEventLines)
            {
                _eventLines.Dequeue();
            }
        }
    }

    public void Render(DemoStatistics statistics, double rate, IReadOnlyList<DemoMember> members)
    {
        lock (_lock)
        {
            _frame = BuildFrame(statistics, rate, members, _eventLines);
            _displayContext?.UpdateTarget(_frame);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _endDisplaySource.TrySetResult();
        await _displayTask;
    }

    public static IRenderable BuildFrame(
        DemoStatistics statistics,
        double rate,
        IReadOnlyList<DemoMember> members,
        IEnumerable<string> eventLines
    )
    {
        var table = new Table().RoundedBorder().AddColumn("member").AddColumn("role").AddColumn("process");
        foreach (var member in members)
        {
            var role =
                member.ProcessId == 0 ? "[red]killed[/]"
                : member.Role == "leader" ? "[green]leader[/]"
                : Markup.Escape(member.Role);
            table.AddRow($"{member.Id}", role, member.ProcessId == 0 ? "-" : $"{member.ProcessId}");
        }

        var ids =
            $"IDs: [bold]{statistics.IdCount}[/]   {rate:F0}/s   highest: [bold]{statistics.HighestId}[/]   since "
            + $"last ID: {statistics.TimeSinceLastId.TotalMilliseconds:F0} ms";
        return new Rows([
            table,
            new Markup(ids),
            .. eventLines.Select(line => new Text(line.Length <= MaxColumns ? line : line[..MaxColumns])),
        ]);
    }
}
