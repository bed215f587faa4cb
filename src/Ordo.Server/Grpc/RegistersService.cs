using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary><c>ordo.v1.Registers</c>, as proto/ordo/v1/registers.proto has it.</summary>
[BindServiceMethod(typeof(RegistersService), nameof(BindService))]
internal sealed class RegistersService(GrpcFrontEnd frontEnd) : Registers.RegistersBase
{
    public static void BindService(ServiceBinderBase binder, Registers.RegistersBase? service) =>
        Registers.BindService(new ParseErrorMappingServiceBinder(binder), service);

    /// <summary>A date that is none becomes one that the command's own check refuses.</summary>
    public static IssueNumbersCommand ToCommand(string name, Issue? issue, string key) =>
        new(
            name,
            PeriodRule.TryParseDate(issue?.Date, out var date) ? date : default,
            SequencesService.NormalizeCount(issue?.Count ?? 0),
            key.Length == 0 ? null : key
        );

    public override async Task<Sequence> Create(CreateRegisterRequest request, ServerCallContext context)
    {
        var rule = PeriodRule.Parse(
            request.Period.Length == 0 ? null : request.Period,
            request.YearStart.Length == 0 ? null : request.YearStart
        );
        var command = new CreateRegisterCommand(
            request.Name,
            request.Format,
            rule,
            request.Chronological,
            request.Start,
            request.KeyRetentionMs == 0 ? null : request.KeyRetentionMs,
            request.PeriodStartIds.Count == 0 ? null : request.PeriodStartIds.ToDictionary()
        );
        return SequencesService.ToDto(
            request.Name,
            await frontEnd.AuthorizeAndSubmitAsync(command, request.Session, context)
        );
    }

    public override async Task<NextReply> Issue(IssueRequest request, ServerCallContext context) =>
        SequencesService.ToDto(
            await frontEnd.AuthorizeAndSubmitAsync(
                ToCommand(request.Name, request.Issue, request.Key),
                request.Session,
                context
            )
        );

    public override async Task<VoidReply> Void(VoidRequest request, ServerCallContext context)
    {
        var result = await frontEnd.AuthorizeAndSubmitAsync(
            new VoidNumberCommand(request.Name, request.Number, request.Reason),
            request.Session,
            context
        );
        return new VoidReply { Number = result.NumberTemplate!.Format(result.FirstIdOrOffset) };
    }
}
