using Spectre.Console;
using Spectre.Console.Rendering;

namespace Ordo.Cli.Demo;

/// <summary>
/// The demo in a terminal of 80 columns and 24 lines: the members, the ids, and the story so far, drawn over itself.
/// </summary>
internal sealed class LiveDemoView : IDemoView
{
    private const int MaxLines = 11; // What fits below the table of three members.
    private const int MaxColumns = 79;

    private readonly Lock _lock = new();
    private readonly Queue<string> _story = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _live;
    private IRenderable _picture = new Text("starting three members");
    private LiveDisplayContext? _context;

    public LiveDemoView() =>
        _live = AnsiConsole
            .Live(_picture)
            .StartAsync(context =>
            {
                _context = context;
                return _ended.Task;
            });

    public void Tell(TimeSpan at, string what)
    {
        lock (_lock)
        {
            _story.Enqueue(PlainDemoView.Line(at, what));
            if (_story.Count > MaxLines)
            {
                _story.Dequeue();
            }
        }
    }

    public void Show(DemoState state, double rate, IReadOnlyList<DemoMember> members)
    {
        lock (_lock)
        {
            _picture = Picture(state, rate, members, _story);
            _context?.UpdateTarget(_picture);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _ended.TrySetResult();
        await _live;
    }

    public static IRenderable Picture(
        DemoState state,
        double rate,
        IReadOnlyList<DemoMember> members,
        IEnumerable<string> story
    )
    {
        var table = new Table().RoundedBorder().AddColumn("member").AddColumn("role").AddColumn("process");
        foreach (var member in members)
        {
            var role =
                member.Process == 0 ? "[red]killed[/]"
                : member.Role == "leader" ? "[green]leader[/]"
                : Markup.Escape(member.Role);
            table.AddRow($"{member.Id}", role, member.Process == 0 ? "-" : $"{member.Process}");
        }

        var ids =
            $"ids: [bold]{state.Ids}[/]   {rate:F0}/s   highest: [bold]{state.Highest}[/]   "
            + $"since the last: {state.Silence.TotalMilliseconds:F0} ms";
        return new Rows([
            table,
            new Markup(ids),
            .. story.Select(line => new Text(line.Length <= MaxColumns ? line : line[..MaxColumns])),
        ]);
    }
}
