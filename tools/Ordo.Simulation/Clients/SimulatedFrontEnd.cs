using System.Diagnostics;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using FailureKind = Ordo.Replication.FailureKind;

namespace Ordo.Simulation;

/// <summary>How the member has answered the command behind a reply. Only the simulator can see this.</summary>
/// <param name="Results">The result of each executed request of a session.</param>
internal sealed record MemberAnswer(
    AttemptOutcome Outcome,
    IReadOnlyList<(SessionRequestId Id, CommandResult Result)> Results
)
{
    /// <summary>The answer to an invalid request, for which no command is submitted.</summary>
    public static MemberAnswer NotSubmitted { get; } = new(AttemptOutcome.Completed, []);
}

/// <summary>
/// Carries a client's frames and calls to one member process. The server's own code validates them, plans their log
/// entries, and creates their replies and errors.
/// </summary>
/// <remarks>Unlike in a real stream, the entries of a frame can overtake each other.</remarks>
internal sealed class SimulatedFrontEnd(SimulationWorld world, MemberProcess process)
{
    /// <summary>Keeps a batch small enough for the smallest simulated log segment.</summary>
    private const int MaxBatchSize = 4;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan UnreachableAfter = TimeSpan.FromSeconds(1.5);

    public MemberProcess Process => process;

    /// <summary>Executes the items of a frame. Their replies can arrive in several frames.</summary>
    public void Execute(ExecuteRequest frame, Action<ExecuteResponse, MemberAnswer> onReply)
    {
        if (FramePlanner.Validate(frame) is { } error)
        {
            throw new InvariantViolationException(nameof(SimulatedFrontEnd), $"a frame is invalid: {error.Message}");
        }

        List<StreamRequest> valid = [];
        foreach (var request in frame.Items.Select(item => new StreamRequest(frame, item)))
        {
            if (request.IsValid)
            {
                valid.Add(request);
            }
            else
            {
                ReplySoon(() => onReply(new() { Items = { request.ToRejection() } }, MemberAnswer.NotSubmitted));
            }
        }

        foreach (
            var batch in FramePlanner.Plan(CollectionsMarshal.AsSpan(valid), process.RejectsBulkData, MaxBatchSize)
        )
        {
            Submit(batch.Command, batch.Session, (result, answer) =>
            {
                var replies = result.IsError ? batch.ToReplies(result.Error) : batch.ToReplies(result.Value);
                onReply(new() { Items = { replies } }, answer);
            });
        }
    }

    /// <summary>Executes a unary call. Its reply lacks the details that a server would read afterward.</summary>
    public void Call(
        IMessage message,
        SessionRequestId? session,
        Action<OperationResult<IMessage>, MemberAnswer> onReply
    )
    {
        Action start = message switch
        {
            CreateSessionRequest request => () => Run(SessionTranslation.Create, request),
            AcknowledgeResponsesRequest request => () => Run(SessionTranslation.AcknowledgeResponses, request),
            CreateSequenceRequest request => () => Run(SequenceTranslation.Create, request),
            DeleteSequenceRequest request => () => Run(SequenceTranslation.Delete, request),
            CreateTopicRequest request => () => Run(TopicTranslation.Create, request),
            UpdateTopicRequest request => () => Run(TopicTranslation.Update, request),
            DeleteTopicRequest request => () => Run(TopicTranslation.Delete, request),
            _ => throw new UnreachableException($"No simulated client sends a {message.Descriptor.Name}."),
        };
        start();

        void Run<TRequest, TReply>(CommandTranslation<TRequest, TReply> translation, TRequest request)
            where TReply : class, IMessage, new()
        {
            var command = translation.ToCommand(request);
            if ((translation.Validate?.Invoke(request) ?? command.Validate() ?? session?.Validate()) is { } violation)
            {
                ReplySoon(() => onReply(OperationError.Invalid(violation), MemberAnswer.NotSubmitted));
                return;
            }

            Submit(command, session, (result, answer) => onReply(ToReply(result), answer));

            OperationResult<IMessage> ToReply(OperationResult<CommandResult> result) =>
                result switch
                {
                    { IsError: true } => result.Error,
                    { Value.Status: CommandStatus.Ok } => translation.ToReply(command, result.Value),
                    _ => CommandErrors.FromResult(result.Value, command),
                };
        }
    }

    /// <summary>Returns what the member reports about the cluster and about one of its peers.</summary>
    public Cluster GetStatus(int peerId)
    {
        var info = process.Member!.GetInfo();
        var status = new Cluster
        {
            Term = info.Term.Value,
            Backend = new() { Healthy = info.Problem is null },
        };
        if (!info.LeaderId.IsNone)
        {
            status.Leader = (uint)info.LeaderId.Value;
        }

        foreach (var (id, (peer, receivedAt)) in info.PeerStatuses.Where(entry => entry.Key.Value == peerId))
        {
            var isUnreachable = id != info.LeaderId && process.LocalMonotonicNow - receivedAt > UnreachableAfter;
            var role = isUnreachable ? Protocol.V1.MemberRole.Unreachable : Protocol.V1.MemberRole.Follower;
            status.Members.Add(
                new Protocol.V1.Member
                {
                    Id = (uint)peerId,
                    Term = peer.Term.Value,
                    Role = role,
                }
            );
        }

        return status;
    }

    private void ReplySoon(Action reply) => world.EventQueue.ScheduleAfter(2 * world.PickClientNetworkDelay(), reply);

    private void Submit(
        Command command,
        SessionRequestId? session,
        Action<OperationResult<CommandResult>, MemberAnswer> onEnded
    )
    {
        new CommandAttempt(world, process.Host, command, session, OnCompleted).Start(RequestTimeout);

        void OnCompleted(CommandAttempt attempt, AttemptOutcome outcome, CommandResult result)
        {
            if (outcome != AttemptOutcome.Completed)
            {
                var kind = outcome == AttemptOutcome.Unknown ? FailureKind.OutcomeUnknown : FailureKind.Unavailable;
                var failure = attempt.Failure ?? new Failure(kind, "The member has not answered.");
                onEnded(OperationError.From(failure), new(outcome, []));
                return;
            }

            var sessions = command is BatchCommand batch
                ? batch.Items.Select(item => item.SessionRequestId)
                : [session];
            var results = sessions.OfType<SessionRequestId>().Select((id, index) => (id, result.ForRequest(index)));
            onEnded(result, new(outcome, [.. results]));
        }
    }
}
