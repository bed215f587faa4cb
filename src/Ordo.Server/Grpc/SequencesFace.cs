using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// <c>ordo.v1.Sequences</c>, as proto/ordo/v1/sequences.proto has it: every call becomes one command or one read.
/// </summary>
[BindServiceMethod(typeof(SequencesFace), nameof(BindService))]
internal sealed class SequencesFace(MemberRequests requests, TimeSpan deadline, CancellationToken stopping)
    : Sequences.SequencesBase
{
    public static void BindService(ServiceBinderBase binder, Sequences.SequencesBase? face) =>
        Sequences.BindService(new SoundMessages(binder), face);

    public override Task NextStream(
        IAsyncStreamReader<NextFrame> requestStream,
        IServerStreamWriter<NextReplyFrame> responseStream,
        ServerCallContext context
    ) =>
        new NextStream(requests.Host, Caller.Of(context.GetHttpContext()), deadline, stopping).RunAsync(
            requestStream,
            responseStream,
            context.GetHttpContext().Request.BodyReader,
            context.CancellationToken
        );

    /// <summary>A count as it stands in a request: 0 is 1.</summary>
    internal static int CountOf(uint count) => count == 0 ? 1 : (int)Math.Min(count, int.MaxValue);

    public override async Task<NextReply> Next(NextRequest request, ServerCallContext context)
    {
        var command = new NextCommand(
            request.Name,
            CountOf(request.Count),
            !request.MustExist,
            request.Key.Length == 0 ? null : request.Key
        );
        return Shown(await requests.SubmitAsync(command, request.Session, context));
    }

    public override async Task<Sequence> Create(CreateRequest request, ServerCallContext context)
    {
        var command = new CreateSequenceCommand(
            request.Name,
            request.Start,
            request.Step == 0 ? 1 : request.Step,
            request.KeyRetentionMs == 0 ? null : request.KeyRetentionMs
        );
        return Shown(request.Name, await requests.SubmitAsync(command, request.Session, context));
    }

    public override async Task<Sequence> SetKeyRetention(SetKeyRetentionRequest request, ServerCallContext context) =>
        Shown(
            request.Name,
            await requests.SubmitAsync(
                new SetKeyRetentionCommand(request.Name, request.KeyRetentionMs),
                request.Session,
                context
            )
        );

    public override async Task<Sequence> Get(GetRequest request, ServerCallContext context)
    {
        var (found, sequence) = await requests.ReadAsync(
            request.Name,
            state => (state.Sequences.TryGet(request.Name, out var info), info),
            request.Level,
            context,
            SequenceName.Check(request.Name)
        );
        return found
            ? Shown(sequence)
            : throw CallProblem.NotFound("unknown-sequence", $"There is no sequence '{request.Name}'.").AsException();
    }

    public override async Task<ListReply> List(ListRequest request, ServerCallContext context)
    {
        var limit = MemberRequests.PageOf(request);
        var sequences = await requests.ReadAsync(
            "",
            state => state.Sequences.List(request.After, limit),
            request.Level,
            context
        );
        return new ListReply { Sequences = { sequences.Select(Shown) } };
    }

    public override async Task<RemoveReply> Remove(RemoveRequest request, ServerCallContext context)
    {
        await requests.SubmitAsync(new RemoveSequenceCommand(request.Name), request.Session, context);
        return new RemoveReply();
    }

    public override async Task<NextReply> GetKey(GetKeyRequest request, ServerCallContext context)
    {
        var (found, key) = await requests.ReadAsync(
            request.Name,
            state => (state.Sequences.TryGetKey(request.Name, request.Key, state.TimeMs, out var info), info),
            request.Level,
            context,
            SequenceName.Check(request.Name) ?? RequestKey.Check(request.Key)
        );
        return found && key.IsVoid
                ? throw CallProblem.Of(GivenVoid(key), new IssueCommand(request.Name, default)).AsException()
            : found
                ? Shown(
                    new CommandResult
                    {
                        First = key.First,
                        Last = key.Last,
                        Step = key.Step,
                        KeyExpiresMs = key.ExpiresMs,
                        KeyRepeated = true,
                        Form = key.Form,
                    }
                )
            : throw CallProblem
                .NotFound("unknown-key", $"The sequence '{request.Name}' holds no key '{request.Key}'.")
                .AsException();
    }

    public override async Task<OpenSessionReply> OpenSession(OpenSessionRequest request, ServerCallContext context) =>
        new() { SessionId = (await requests.SubmitAsync(new OpenSessionCommand(), session: null, context)).SessionId };

    public override async Task<CloseSessionReply> CloseSession(CloseSessionRequest request, ServerCallContext context)
    {
        await requests.SubmitAsync(new CloseSessionCommand(request.SessionId), session: null, context);
        return new CloseSessionReply();
    }

    /// <summary>What a key got that nobody may use any more.</summary>
    internal static CommandResult GivenVoid(in KeyInfo key) =>
        new()
        {
            Status = CommandStatus.NumberVoid,
            First = key.First,
            Last = key.Last,
            Form = key.Form,
        };

    internal static NextReply Shown(CommandResult result) =>
        new()
        {
            First = result.First,
            Last = result.Last,
            Step = result.Step,
            KeyExpiresMs = result.KeyExpiresMs,
            Repeated = result.KeyRepeated,
            Text = result.Form?.LinesOf(result.First, result.Last) ?? "",
            Date = result.Form?.DateText ?? "",
        };

    internal static Sequence Shown(string name, in CommandResult result) =>
        new()
        {
            Name = name,
            Start = result.Start,
            Step = result.Step,
            Last = result.Last,
            KeyRetentionMs = result.KeyRetentionMs,
            Existed = result.Existed,
        };

    private static Sequence Shown(SequenceView sequence) =>
        new()
        {
            Name = sequence.Name,
            Start = sequence.Start,
            Step = sequence.Step,
            Last = sequence.Last,
            KeyRetentionMs = sequence.KeyRetentionMs,
        };
}
