using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>Issues IDs, and manages sequences and their idempotency keys.</summary>
internal static class SequenceOperations
{
    public static readonly CommandOperation<NextRequest, NextReply> Next = new(Sequences.Descriptor, nameof(Next))
    {
        ToCommand = request => ToNextCommand(request.Name, request.Count, request.MustExist, request.Key),
        Session = request => request.Session,
        ToReply = (_, result) => IssuedRange.From(result).ToNextReply(),
        ExplainError = (SequenceExhausted, ExplainExhaustion),
        Errors =
        [
            SequenceNotFound,
            SequenceRemoved,
            SequenceExhausted,
            SequenceSuspended,
            DateMissing,
            IdempotencyKeyReused,
            KeyQuotaExceeded,
            SequenceQuotaExceeded,
        ],
    };

    /// <summary>
    /// A stream of batched requests. Any user may open it. Each request needs the same permission as it would in a
    /// separate call.
    /// </summary>
    public static readonly DuplexOperation<NextFrame, NextReplyFrame> NextStream = new(
        Sequences.Descriptor,
        nameof(NextStream),
        Permission.None
    )
    {
        Run = RequestStream.RunAsync,
    };

    public static readonly CommandOperation<CreateRequest, Sequence> Create = new(Sequences.Descriptor, nameof(Create))
    {
        ToCommand = request => new CreateSequenceCommand(
            request.Name,
            request.Start,
            NullIfZero(request.Step) ?? 1,
            NullIfZero(request.KeyRetentionMs)
        ),
        Session = request => request.Session,
        ToReply = (request, result) => ToSequence(request.Name, result.GetPayload<SequenceSettings>()),
        CompleteReply = (_, reply, state, _) => RegisterOperations.AddSummary(reply, state),
        Errors = [ConfigurationMismatch, SequenceQuotaExceeded],
    };

    public static readonly CommandOperation<SetKeyRetentionRequest, Sequence> SetKeyRetention = new(
        Sequences.Descriptor,
        nameof(SetKeyRetention)
    )
    {
        ToCommand = request => new SetKeyRetentionCommand(request.Name, request.KeyRetentionMs),
        Session = request => request.Session,
        // Clear AlreadyExisted, because that flag is meaningful only in the reply to a Create request.
        ToReply = (request, result) =>
            ToSequence(request.Name, result.GetPayload<SequenceSettings>() with { AlreadyExisted = false }),
        CompleteReply = (_, reply, state, _) => RegisterOperations.AddDetails(reply, state),
        Errors = [SequenceNotFound],
    };

    public static readonly CommandOperation<AdvanceRequest, AdvanceReply> Advance = new(
        Sequences.Descriptor,
        nameof(Advance)
    )
    {
        ToCommand = request => new AdvanceSequenceCommand(request.Name, request.After),
        Session = request => request.Session,
        ToReply = (_, result) => ToAdvanceReply(result.GetPayload<AdvancedSequence>()),
        Errors =
        [
            SequenceNotFound,
            SequenceRemoved,
            SequenceExhausted,
            NumberInvalid,
            NumberTooLong,
            SeriesConflict,
            SeriesLimitExceeded,
            RegisterQuotaExceeded,
        ],
    };

    public static readonly CommandOperation<RemoveRequest, RemoveReply> Remove = new(
        Sequences.Descriptor,
        nameof(Remove)
    )
    {
        ToCommand = request => new RemoveSequenceCommand(request.Name),
        Session = request => request.Session,
        Errors = [SequenceNotFound, RegisterNotEmpty],
    };

    public static readonly ReadOperation<GetRequest, Sequence> Get = new(
        Sequences.Descriptor,
        nameof(Get),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = request => SequenceRules.ValidateName(request.Name),
        Read = (request, state) => Find(request.Name, state),
        Errors = [SequenceNotFound],
    };

    public static readonly UnaryOperation<ListRequest, ListReply> List = new ListOperation<SequenceState, ListReply>(
        Sequences.Descriptor,
        nameof(List)
    )
    {
        Level = request => request.Level,
        Validate = request => ValidateList(request, "sequence"),
        EnumerateAfter = (state, after) => state.Sequences.EnumerateAfter(after),
        GetName = item => item.Name,
        ToReply = (page, state, _) =>
            new ListReply
            {
                Sequences = { page.Select(sequence => RegisterOperations.AddSummary(ToSequence(sequence), state)) },
            },
    };

    public static readonly ReadOperation<GetKeyRequest, NextReply> GetKey = new(
        Sequences.Descriptor,
        nameof(GetKey),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = ValidateKeyRequest,
        Read = (request, state) =>
            FindKey(request, state) switch
            {
                null => CommandErrors.KeyNotFound(request.Name, request.Key),
                { IsVoided: true } key => CommandErrors.NumbersVoided(IssuedRange.From(key)),
                { } key => IssuedRange.From(key).ToNextReply(),
            },
        Errors = [IdempotencyKeyNotFound, NumberVoided],
    };

    public static readonly ReadOperation<GetKeyRequest, DescribeKeyReply> DescribeKey = new(
        Sequences.Descriptor,
        nameof(DescribeKey),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = ValidateKeyRequest,
        Read = (request, state) =>
            FindKey(request, state) switch
            {
                { } key => new DescribeKeyReply { Ids = IssuedRange.From(key).ToNextReply(), Voided = key.IsVoided },
                null when state.Sequences.TryGet(request.Name, out _) => CommandErrors.KeyNotFound(
                    request.Name,
                    request.Key
                ),
                null => CommandErrors.SequenceNotFound(request.Name),
            },
        Errors = [SequenceNotFound, IdempotencyKeyNotFound],
    };

    public static NextIdsCommand ToNextCommand(string name, uint count, bool mustExist, string key) =>
        new(name, ToCount(count), CreateIfMissing: !mustExist, NullIfEmpty(key));

    public static OperationResult<Sequence> Find(string name, IStateView state) =>
        state.Sequences.TryGet(name, out var sequence)
            ? RegisterOperations.AddDetails(ToSequence(sequence), state)
            : CommandErrors.SequenceNotFound(name);

    public static Sequence ToSequence(string name, SequenceSettings settings) =>
        new()
        {
            Name = name,
            Start = settings.StartId,
            Step = settings.Step,
            Last = settings.LastId,
            KeyRetentionMs = settings.KeyRetentionMs,
            Existed = settings.AlreadyExisted,
            RemovedNext = settings.NextIdBeforeRemoval,
        };

    private static Sequence ToSequence(SequenceState sequence) =>
        new()
        {
            Name = sequence.Name,
            Start = sequence.StartId,
            Step = sequence.Step,
            Last = sequence.LastId,
            KeyRetentionMs = sequence.IdempotencyKeyRetentionMs,
        };

    private static AdvanceReply ToAdvanceReply(AdvancedSequence advanced) =>
        new() { PreviousNext = advanced.PreviousNextNumber, Next = advanced.NextNumber };

    private static string? ValidateKeyRequest(GetKeyRequest request) =>
        SequenceRules.ValidateName(request.Name) ?? IdempotencyKeyRules.Validate(request.Key);

    private static IdempotencyKeyInfo? FindKey(GetKeyRequest request, IStateView state) =>
        state.Sequences.TryGetIdempotencyKeyInfo(request.Name, request.Key, state.ClusterTimeMs, out var key)
            ? key
            : null;

    private static string ExplainExhaustion(NextRequest request, IStateView state) =>
        CommandErrors.DescribeExhaustion(
            request.Name,
            ToCount(request.Count),
            state.Sequences.TryGet(request.Name, out var sequence) ? sequence : null
        );
}
