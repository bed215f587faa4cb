using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that requests document numbers while the year changes. It takes the document dates from a skewed clock. The
/// client sometimes voids a number, lists the register, closes or trims the old year, changes the key retention, or
/// repeats an old request.
/// </summary>
internal sealed class DocumentNumberingClient : SimulatedClient
{
    public const string RegisterName = "documents";

    private static readonly DateOnly LastDayOfYear = new(2026, 12, 31);
    private static readonly TimeSpan TimeFromStartToNewYear = TimeSpan.FromSeconds(30);

    private readonly TimeSpan _clockOffset;

    /// <summary>
    /// Whether all keys have a short retention, so that the old year can be trimmed. All clients of a run agree on it.
    /// </summary>
    private readonly bool _trimsOldYear;
    private readonly List<(IssueNumbersCommand Command, string Text)> _issuedNumbers = [];
    private bool _isRegisterCreated;
    private int _documentCount;
    private bool _isRetentionSet;

    public DocumentNumberingClient(SimulationWorld world, int number)
        : base(world, number)
    {
        _clockOffset = Random.NextInRange(TimeSpan.FromSeconds(-10), TimeSpan.FromSeconds(10));
        _trimsOldYear = StressesKeys && world.CreateNamedRandom("trimming").NextBool(0.5);
    }

    private bool StressesKeys => World.Profile.StressesDocumentKeys;

    /// <summary>Reads all numbers of the register. Returns none if the register does not exist.</summary>
    public static List<IssuedNumberDescription> ListNumbers(IStateView state)
    {
        var (numbers, cursor) = (new List<IssuedNumberDescription>(), default(RegisterCursor));
        var query = new RegisterQuery();
        while (state.Registers.ReadPage(RegisterName, query, cursor, state.Position, limit: 50).Page is { } page)
        {
            numbers.AddRange(page.Numbers);
            cursor = page.NextCursor;
            if (page.IsLastPage)
            {
                break;
            }
        }

        return numbers;
    }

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

        if (_trimsOldYear && !_isRetentionSet)
        {
            SetKeyRetention();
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
            case 3 when _trimsOldYear && GetLocalDate() > LastDayOfYear && Random.NextBool(0.5):
                SendCommandWithoutRetry(new ClosePeriodCommand(RegisterName, "2026"), _ => { }, ListAndTrim);
                break;
            case 3:
                ListAndTrim();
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
                SetKeyRetention();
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
                        $"{ClientNumber}-{++_documentCount}",
                        Reference: $"order-{_documentCount}"
                    ),
                    World.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition
                );
                break;
        }
    }

    private void SetKeyRetention()
    {
        var retentionMs = Random.NextInRange(1000, _trimsOldYear || Random.NextBool(0.8) ? 5000 : 100_000);
        SendCommandWithoutRetry(new SetKeyRetentionCommand(RegisterName, retentionMs), _ => _isRetentionSet = true);
    }

    private DateOnly GetLocalDate() =>
        World.EventQueue.Now - default(Primitives.Instant) + _clockOffset < TimeFromStartToNewYear
            ? LastDayOfYear
            : LastDayOfYear.AddDays(1);

    /// <summary>
    /// Requests document numbers, and retries until a result arrives. A retry may have a later date than the first
    /// attempt. If that is rejected, the client repeats the request with the stored date.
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

            if (result is { Status: CommandStatus.IdempotencyKeyReused, Payload: IssuedIds { Template: { } stored } })
            {
                RetryLater(() =>
                    IssueNumbersWithRetries(command with { DocumentDate = stored.DocumentDate }, startPosition)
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
    /// Lists a member's register, and then tries to trim the old year. The cluster must refuse that while the year is
    /// open or its keys are retained.
    /// </summary>
    private void ListAndTrim() =>
        new StateReadAttempt(
            World,
            PickHost(),
            state =>
            {
                RegisterNumberChecker.CheckListing(ListNumbers(state));
                return () => SendCommandWithoutRetry(new TrimRegisterCommand(RegisterName, "2026"), _ => { });
            },
            ScheduleNextRequest,
            isLocal: Random.NextBool(0.5)
        ).Start(PickRequestTimeout());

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
