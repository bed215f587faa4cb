using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// <c>ordo.v1.Sequences</c>, as proto/ordo/v1/sequences.proto has it: every call becomes one command or one read.
/// </summary>
[BindServiceMethod(typeof(SequencesService), nameof(BindService))]
internal sealed class SequencesService(GrpcFrontEnd frontEnd, TimeSpan deadline, CancellationToken stopping)
    : Sequences.SequencesBase
{
    public static void BindService(ServiceBinderBase binder, Sequences.SequencesBase? service) =>
        Sequences.BindService(new ParseErrorMappingServiceBinder(binder), service);

    public override Task NextStream(
        IAsyncStreamReader<NextFrame> requestStream,
        IServerStreamWriter<NextReplyFrame> responseStream,
        ServerCallContext context
    ) =>
        new NextAndPublishStreamHandler(
            frontEnd.MemberHost,
            Caller.FromHttpContext(context.GetHttpContext()),
            deadline,
            stopping
        ).RunAsync(
            requestStream,
            responseStream,
            context.GetHttpContext().Request.BodyReader,
            context.CancellationToken
        );

    /// <summary>A count as it stands in a request: 0 is 1.</summary>
    internal static int NormalizeCount(uint count) => count == 0 ? 1 : (int)Math.Min(count, int.MaxValue);

    public override async Task<NextReply> Next(NextRequest request, ServerCallContext context)
    {
        var command = new NextIdsCommand(
            request.Name,
            NormalizeCount(request.Count),
            !request.MustExist,
            request.Key.Length == 0 ? null : request.Key
        );
        return ToDto(await frontEnd.AuthorizeAndSubmitAsync(command, request.Session, context));
    }

    public override async Task<Sequence> Create(CreateRequest request, ServerCallContext context)
    {
        var command = new CreateSequenceCommand(
            request.Name,
            request.Start,
            request.Step == 0 ? 1 : request.Step,
            request.KeyRetentionMs == 0 ? null : request.KeyRetentionMs
        );
        return ToDto(request.Name, await frontEnd.AuthorizeAndSubmitAsync(command, request.Session, context));
    }

    public override async Task<Sequence> SetKeyRetention(SetKeyRetentionRequest request, ServerCallContext context) =>
        ToDto(
            request.Name,
            await frontEnd.AuthorizeAndSubmitAsync(
                new SetKeyRetentionCommand(request.Name, request.KeyRetentionMs),
                request.Session,
                context
            )
        );

    public override async Task<Sequence> Get(GetRequest request, ServerCallContext context)
    {
        var (found, sequence) = await frontEnd.AuthorizeAndReadStateAsync(
            request.Name,
            state => (state.Sequences.TryGet(request.Name, out var info), info),
            request.Level,
            context,
            ResourceNameRules.Validate(request.Name)
        );
        return found
            ? ToDto(sequence)
            : throw GrpcError.NotFound("sequence-not-found", $"There is no sequence '{request.Name}'.").ToException();
    }

    public override async Task<ListReply> List(ListRequest request, ServerCallContext context)
    {
        var limit = GrpcFrontEnd.ValidateAndGetPageSize(request);
        var sequences = await frontEnd.AuthorizeAndReadStateAsync(
            "",
            state => state.Sequences.List(request.After, limit),
            request.Level,
            context
        );
        return new ListReply { Sequences = { sequences.Select(ToDto) } };
    }

    public override async Task<RemoveReply> Remove(RemoveRequest request, ServerCallContext context)
    {
        await frontEnd.AuthorizeAndSubmitAsync(new RemoveSequenceCommand(request.Name), request.Session, context);
        return new RemoveReply();
    }

    public override async Task<NextReply> GetKey(GetKeyRequest request, ServerCallContext context)
    {
        var (found, key) = await frontEnd.AuthorizeAndReadStateAsync(
            request.Name,
            state =>
                (
                    state.Sequences.TryGetIdempotencyKeyInfo(
                        request.Name,
                        request.Key,
                        state.ClusterTimeMs,
                        out var info
                    ),
                    info
                ),
            request.Level,
            context,
            ResourceNameRules.Validate(request.Name) ?? IdempotencyKeyRules.Validate(request.Key)
        );
        return found && key.IsVoided
                ? throw GrpcError
                    .From(CreateNumberVoidedResult(key), new IssueNumbersCommand(request.Name, default))
                    .ToException()
            : found
                ? ToDto(
                    new CommandResult
                    {
                        FirstIdOrOffset = key.FirstId,
                        LastIdOrOffset = key.LastId,
                        SequenceStep = key.SequenceStep,
                        IdempotencyKeyExpiresAtMs = key.ExpiresAtMs,
                        IsReplayedByIdempotencyKey = true,
                        NumberTemplate = key.NumberTemplate,
                    }
                )
            : throw GrpcError
                .NotFound("key-not-found", $"The sequence '{request.Name}' holds no key '{request.Key}'.")
                .ToException();
    }

    public override async Task<OpenSessionReply> OpenSession(OpenSessionRequest request, ServerCallContext context) =>
        new()
        {
            SessionId = (
                await frontEnd.AuthorizeAndSubmitAsync(new OpenSessionCommand(), session: null, context)
            ).SessionId,
        };

    public override async Task<CloseSessionReply> CloseSession(CloseSessionRequest request, ServerCallContext context)
    {
        await frontEnd.AuthorizeAndSubmitAsync(new CloseSessionCommand(request.SessionId), session: null, context);
        return new CloseSessionReply();
    }

    /// <summary>What a key got that nobody may use any more.</summary>
    internal static CommandResult CreateNumberVoidedResult(in IdempotencyKeyInfo key) =>
        new()
        {
            Status = CommandStatus.NumberVoided,
            FirstIdOrOffset = key.FirstId,
            LastIdOrOffset = key.LastId,
            NumberTemplate = key.NumberTemplate,
        };

    internal static NextReply ToDto(CommandResult result) =>
        new()
        {
            First = result.FirstIdOrOffset,
            Last = result.LastIdOrOffset,
            Step = result.SequenceStep,
            KeyExpiresMs = result.IdempotencyKeyExpiresAtMs,
            Replayed = result.IsReplayedByIdempotencyKey,
            Text = result.NumberTemplate?.FormatRangeAsLines(result.FirstIdOrOffset, result.LastIdOrOffset) ?? "",
            Date = result.NumberTemplate?.DocumentDateText ?? "",
        };

    internal static Sequence ToDto(string name, in CommandResult result) =>
        new()
        {
            Name = name,
            Start = result.SequenceStart,
            Step = result.SequenceStep,
            Last = result.LastIdOrOffset,
            KeyRetentionMs = result.IdempotencyKeyRetentionMs,
            Existed = result.AlreadyExisted,
        };

    private static Sequence ToDto(SequenceState sequence) =>
        new()
        {
            Name = sequence.Name,
            Start = sequence.StartId,
            Step = sequence.Step,
            Last = sequence.LastId,
            KeyRetentionMs = sequence.IdempotencyKeyRetentionMs,
        };
}
