using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that requests document numbers while the year changes. It takes the document dates from a skewed clock. The
/// client sometimes voids a number, archives the register, temporarily closes the old year, changes the key retention,
/// or repeats an old request. It also proposes the purges that the server would propose.
/// </summary>
internal sealed class DocumentNumberingClient : SimulatedClient
{
    public const string RegisterName = "documents";

    private static readonly DateOnly LastDayOfYear = new(2026, 12, 31);
    private static readonly TimeSpan TimeFromStartToNewYear = TimeSpan.FromSeconds(30);

    private static readonly int[] ArchiveIntervals = [1, 1, 5, 20];

    private readonly TimeSpan _clockOffset;

    /// <summary>
    /// The client archives on only one of this many occasions. All clients of a run have the same value. If it is high,
    /// entries outlive the retention.
    /// </summary>
    private readonly int _archiveInterval;

    private readonly List<(IssueNumbersCommand Command, string Text)> _issuedNumbers = [];
    private bool _isRegisterCreated;
    private int _documentCount;
    private int _archiveOccasionCount;

    public DocumentNumberingClient(SimulationWorld world, int number)
        : base(world, number)
    {
        _clockOffset = Random.NextInRange(TimeSpan.FromSeconds(-10), TimeSpan.FromSeconds(10));
        _archiveInterval = StressesKeys
            ? ArchiveIntervals[world.CreateNamedRandom("archiving").Next(ArchiveIntervals.Length)]
            : 1;
    }

    private bool StressesKeys => World.Profile.StressesDocumentKeys;

    protected override void SendNextRequest()
    {
        if (!_isRegisterCreated)
        {
            SendCommandWithoutRetry(
                new CreateRegisterCommand(
                    RegisterName,
                    "INV-{yyyy}-{id:000}",
                    new PeriodRule(PeriodKind.Year),
                    IsChronological: true
                ),
                result => _isRegisterCreated = result.Status == CommandStatus.Ok
            );
            return;
        }

        if (StressesKeys && ShouldPurge())
        {
            SendCommandWithoutRetry(new PurgeArchivedEntriesCommand(), _ => { });
            return;
        }

        switch (Random.Next(20))
        {
            case < 2 when _issuedNumbers.Count > 0:
                var (command, text) = _issuedNumbers[Random.Next(_issuedNumbers.Count)];
                SendCommandWithoutRetry(
                    new VoidNumberCommand(RegisterName, text, "paid elsewhere"),
                    _ => { },
                    continuation: () => IssueNumbersWithRetries(command, startPosition: 0)
                );
                break;
            case 2 when _issuedNumbers.Count > 0:
                IssueNumbersWithRetries(
                    _issuedNumbers[Random.Next(_issuedNumbers.Count)].Command with
                    {
                        DocumentDate = GetLocalDate(),
                    },
                    startPosition: 0
                );
                break;
            case 3 when ++_archiveOccasionCount % _archiveInterval == 0:
                ReadAndArchiveNumbers();
                break;
            case 4 when Random.NextBool(0.2):
                SendCommandWithoutRetry(
                    new ClosePeriodCommand(RegisterName, "2026"),
                    _ => { },
                    continuation: () =>
                        SendCommandWithoutRetry(new ClosePeriodCommand(RegisterName, "2026", IsClosed: false), _ => { })
                );
                break;
            case 5 when StressesKeys && Random.NextBool(0.2):
                var retentionMs = Random.NextInRange(1000, Random.NextBool(0.8) ? 5000 : 100_000);
                SendCommandWithoutRetry(new SetKeyRetentionCommand(RegisterName, retentionMs), _ => { });
                break;
            case 6 or 7 when StressesKeys && _issuedNumbers.Count > 0:
                IssueNumbersWithRetries(_issuedNumbers[Random.Next(_issuedNumbers.Count)].Command, startPosition: 0);
                break;
            default:
                IssueNumbersWithRetries(
                    new IssueNumbersCommand(
                        RegisterName,
                        GetLocalDate(),
                        Random.NextBool(0.8) ? 1 : 3,
                        $"{ClientNumber}-{++_documentCount}"
                    ),
                    World.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition
                );
                break;
        }
    }

    private bool ShouldPurge() =>
        PickHost().ProcessWithStartedMember?.Member?.State is { Registers.HasEntriesToPurge: true }
        && Random.NextBool(0.3);

    private DateOnly GetLocalDate() =>
        World.EventQueue.Now - default(Primitives.Instant) + _clockOffset < TimeFromStartToNewYear
            ? LastDayOfYear
            : LastDayOfYear.AddDays(1);

    /// <summary>
    /// Requests document numbers, and retries until a result arrives. A retry may have a later date than the first
    /// attempt.
    /// </summary>
    /// <param name="startPosition">
    /// The value of <c>LinearizabilityChecker.HighestAcknowledgedPosition</c> before the first attempt. Pass 0 when
    /// repeating a request that has already succeeded.
    /// </param>
    private void IssueNumbersWithRetries(IssueNumbersCommand command, ulong startPosition)
    {
        SendCommand(PickHost(), command, sessionRequestId: null, (_, outcome, result) =>
        {
            if (outcome != AttemptOutcome.Completed)
            {
                RetryLater(() =>
                    IssueNumbersWithRetries(
                        IsStopping ? command : command with { DocumentDate = GetLocalDate() },
                        startPosition
                    )
                );
                return;
            }

            if (result.Status == CommandStatus.Ok)
            {
                var execution = World.Checkers.RegisterNumberChecker.CheckResponse(command.IdempotencyKey!, result.Ids);
                World.Checkers.LinearizabilityChecker.OnCommandCompleted(
                    startPosition,
                    execution.Position,
                    $"document {command.IdempotencyKey}"
                );
                _issuedNumbers.Add((command, result.Ids.Template!.Format(result.Ids.FirstId)));
            }

            ScheduleNextRequest();
        });
    }

    /// <summary>
    /// Copies a member's register to an archive, and then removes the archived numbers. It does not retry, because a
    /// later archive covers the same numbers.
    /// </summary>
    private void ReadAndArchiveNumbers() =>
        new StateReadAttempt(
            World,
            PickHost(),
            state =>
            {
                var (numbers, cursor) = (new List<IssuedNumberDescription>(), default(RegisterCursor));
                while (
                    state.Registers.ReadPage(RegisterName, new RegisterQuery(), cursor, state.Position, limit: 50).Page
                        is { } page
                )
                {
                    numbers.AddRange(page.Numbers);
                    cursor = page.NextCursor;
                    if (page.IsLastPage)
                    {
                        break;
                    }
                }

                return () =>
                {
                    World.Checkers.RegisterNumberChecker.OnArchiveWritten(numbers);
                    var periodName = StressesKeys && Random.NextBool(0.2) ? $"{GetLocalDate().Year}" : "";
                    SendArchiveCommand(new ArchiveNumbersCommand(RegisterName, periodName, cursor.AsOfLogPosition));
                };
            },
            ScheduleNextRequest,
            isLocal: Random.NextBool(0.5)
        ).Start(PickRequestTimeout());

    private void SendArchiveCommand(ArchiveNumbersCommand archive)
    {
        if (archive.ArchivedUpToLogPosition == 0)
        {
            ScheduleNextRequest(); // That member has no register yet.
            return;
        }

        SendCommand(PickHost(), archive, sessionRequestId: null, (_, outcome, result) =>
        {
            World.Counters.NumbersArchived += (result.Payload as ArchivedNumbers)?.Count ?? 0;
            ScheduleNextRequest();
        });
    }

    private void SendCommandWithoutRetry(
        Command command,
        Action<CommandResult> onResult,
        Action? continuation = null
    ) => SendCommand(PickHost(), command, sessionRequestId: null, (_, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed)
            {
                onResult(result);
                (continuation ?? ScheduleNextRequest)();
            }
            else
            {
                ScheduleNextRequest();
            }
        });
}
