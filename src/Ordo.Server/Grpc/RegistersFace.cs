using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary><c>ordo.v1.Registers</c>, as proto/ordo/v1/registers.proto has it.</summary>
[BindServiceMethod(typeof(RegistersFace), nameof(BindService))]
internal sealed class RegistersFace(MemberRequests requests) : Registers.RegistersBase
{
    public static void BindService(ServiceBinderBase binder, Registers.RegistersBase? face) =>
        Registers.BindService(new SoundMessages(binder), face);

    /// <summary>A date that is none becomes one that the command's own check refuses.</summary>
    public static IssueCommand CommandOf(string name, Issue? issue, string key) =>
        new(
            name,
            PeriodRule.TryReadDate(issue?.Date, out var date) ? date : default,
            SequencesFace.CountOf(issue?.Count ?? 0),
            key.Length == 0 ? null : key
        );

    public override async Task<Sequence> Create(CreateRegisterRequest request, ServerCallContext context)
    {
        var rule = PeriodRule.Of(
            request.Period.Length == 0 ? null : request.Period,
            request.YearBegins.Length == 0 ? null : request.YearBegins
        );
        var command = new CreateRegisterCommand(
            request.Name,
            request.Format,
            rule,
            request.Chronological,
            request.Start,
            request.KeyRetentionMs == 0 ? null : request.KeyRetentionMs,
            request.Starts.Count == 0 ? null : request.Starts.ToDictionary()
        );
        return SequencesFace.Shown(request.Name, await requests.SubmitAsync(command, request.Session, context));
    }

    public override async Task<NextReply> Issue(IssueRequest request, ServerCallContext context) =>
        SequencesFace.Shown(
            await requests.SubmitAsync(CommandOf(request.Name, request.Issue, request.Key), request.Session, context)
        );

    public override async Task<VoidReply> Void(VoidRequest request, ServerCallContext context)
    {
        var result = await requests.SubmitAsync(
            new VoidNumberCommand(request.Name, request.Number, request.Reason),
            request.Session,
            context
        );
        return new VoidReply { Number = result.Form!.TextOf(result.First) };
    }
}
