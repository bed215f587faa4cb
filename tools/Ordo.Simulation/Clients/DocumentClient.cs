using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Numbers documents at the turn of a year, by a clock of its own that is some time off. Some orders fail for good, so
/// that their numbers are void; now and then the register is archived, or the old year closed for a while.
/// </summary>
internal sealed class DocumentClient : Client
{
    public const string Invoices = "documents";

    private static readonly DateOnly LastDay = new(2026, 12, 31);
    private static readonly TimeSpan NewYear = TimeSpan.FromSeconds(30);

    private readonly TimeSpan _wrongBy;
    private readonly List<(IssueCommand Command, string Text)> _issued = [];
    private bool _isCreated;
    private int _documents;

    public DocumentClient(World world, int number)
        : base(world, number) => _wrongBy = Random.Between(TimeSpan.FromSeconds(-10), TimeSpan.FromSeconds(10));

    protected override void Ask()
    {
        if (!_isCreated)
        {
            Order(
                new CreateRegisterCommand(
                    Invoices,
                    "INV-{yyyy}-{id:000}",
                    new PeriodRule(PeriodKind.Year),
                    IsChronological: true
                ),
                _ => _isCreated = true
            );
            return;
        }

        switch (Random.Below(20))
        {
            case < 2 when _issued.Count > 0:
                var (command, text) = _issued[Random.Below(_issued.Count)];
                Order(
                    new VoidNumberCommand(Invoices, text, "paid elsewhere"),
                    _ => { },
                    then: () => Issue(command, floor: 0)
                );
                break;
            case 2 when _issued.Count > 0:
                Issue(_issued[Random.Below(_issued.Count)].Command with { Date = Today() }, floor: 0);
                break;
            case 3:
                Archive();
                break;
            case 4 when Random.Chance(0.2):
                Order(
                    new ClosePeriodCommand(Invoices, "2026"),
                    _ => { },
                    then: () => Order(new ClosePeriodCommand(Invoices, "2026", IsClosed: false), _ => { })
                );
                break;
            default:
                Issue(
                    new IssueCommand(Invoices, Today(), Random.Chance(0.8) ? 1 : 3, $"{Number}-{++_documents}"),
                    World.Checks.RealTime.Answered
                );
                break;
        }
    }

    private DateOnly Today() =>
        World.Events.Now - default(Primitives.Instant) + _wrongBy < NewYear ? LastDay : LastDay.AddDays(1);

    /// <summary>
    /// Asks until there is an answer: the same key gets the same numbers, whatever the date is by then.
    /// </summary>
    /// <param name="floor">What was answered to anybody when the first attempt began; 0 when an earlier request has got
    /// the numbers.</param>
    private void Issue(IssueCommand command, ulong floor)
    {
        Try(Pick(), command, session: null, (_, ending, result) =>
        {
            if (ending != Ending.Answered)
            {
                Again(() => Issue(IsClosing ? command : command with { Date = Today() }, floor));
                return;
            }

            if (result.Status == CommandStatus.Ok)
            {
                var execution = World.Checks.Once.Told(Invoices, command.Key!, result);
                World.Checks.RealTime.CommandAnswered(floor, execution.Position, $"document {command.Key}");
                _issued.Add((command, result.Form!.TextOf(result.First)));
            }

            Think();
        });
    }

    /// <summary>
    /// Writes down what a member has, and only then has it removed; whatever goes wrong on the way, there will be
    /// another archive.
    /// </summary>
    private void Archive() =>
        new StateAttempt(
            World,
            Pick(),
            state =>
            {
                var (numbers, place) = (new List<NumberView>(), default(RegisterPlace));
                while (
                    state.Registers.Read(Invoices, new RegisterQuery(), place, state.Position, limit: 50).Page
                        is { } page
                )
                {
                    numbers.AddRange(page.Numbers);
                    place = page.Next;
                    if (page.IsLast)
                    {
                        break;
                    }
                }

                return () =>
                {
                    World.Checks.Numbers.Written(numbers);
                    Remove(new ArchiveCommand(Invoices, "", place.Position));
                };
            },
            Think,
            local: Random.Chance(0.5)
        ).Start(PickDeadline());

    private void Remove(ArchiveCommand archive)
    {
        if (archive.Position == 0)
        {
            Think(); // That member has no register yet.
            return;
        }

        Try(Pick(), archive, session: null, (_, ending, result) =>
        {
            World.Counters.NumbersArchived += ending == Ending.Answered ? result.Last : 0;
            Think();
        });
    }

    private void Order(Command command, Action<CommandResult> done, Action? then = null) =>
        Try(Pick(), command, session: null, (_, ending, result) =>
        {
            if (ending == Ending.Answered)
            {
                done(result);
                (then ?? Think)();
            }
            else
            {
                Think();
            }
        });
}
