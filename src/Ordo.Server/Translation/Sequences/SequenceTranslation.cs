using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;
using Sequence = Ordo.Protocol.V1.Sequence;

namespace Ordo.Server.Features;

/// <summary>Translates the requests that issue numbers, and that create and delete a sequence.</summary>
internal static class SequenceTranslation
{
    public static readonly CommandTranslation<NextRequest, NextResponse> Next = new()
    {
        Validate = ValidateNext,
        ToCommand = ToNextCommand,
        ToReply = (command, result) => SequenceMapper.ToNextResponse(command.TargetName, result),
    };

    /// <summary>Several requests for <see cref="Next"/> as one command.</summary>
    /// <remarks>If the group or its command is invalid, try <see cref="PartlyInvalidGroup"/>.</remarks>
    public static readonly CommandTranslation<NextGroupRequest, NextGroupResponse> NextGroup = new()
    {
        Validate = ValidateGroup,
        ToCommand = ToGroupCommand,
        ToReply = (command, result) => ToGroupResponse((NextGroupCommand)command, result.GetPayload<GroupResults>()),
    };

    public static readonly CommandTranslation<CreateSequenceRequest, Sequence> Create = new()
    {
        Validate = ValidateCreation,
        ToCommand = request => ToCreateCommand(request.Name, request),
        ToReply = (command, result) =>
            SequenceMapper.ToCreated(command.TargetName, result.GetPayload<SequenceSettings>()),
    };

    public static readonly CommandTranslation<DeleteSequenceRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteSequenceCommand(
            request.Name,
            request.Purge,
            request.MustBeDeleted ? 0 : request.ExpectedLastUsedAt?.ToUnixMs()
        ),
    };

    public static string? ValidateCreation(CreateSequenceRequest request)
    {
        var hasRegisterSettings =
            request.Period is not (NumberPeriod.Unspecified or NumberPeriod.Never)
            || request.HasYearStart
            || request.Chronological
            || request.HasMaxLength
            || request.PeriodStartIds.Count > 0;
        return request switch
        {
            { HasFormat: false } when hasRegisterSettings =>
                "The fields period, yearStart, chronological, maxLength and periodStartIds need a format. Omit them, "
                    + "or set the field format to a template, such as INV-{yyyy}-{id:00000}.",
            { HasFormat: true, HasStep: true, Step: not 1 } =>
                "A sequence with a format always counts up by 1, so leave out step from the request.",
            { HasMaxLength: true, MaxLength: 0 } =>
                $"Invalid maxLength 0. Use 1 to {NumberFormat.MaxNumberLength}, or omit it.",
            _ => ValidateEnum(request.Period),
        };
    }

    public static Command ToCreateCommand(string name, CreateSequenceRequest request)
    {
        var start = request.HasStart ? request.Start : 1;
        var keyRetentionMs = request.KeyRetention?.ToMs();
        if (!request.HasFormat)
        {
            return new CreateSequenceCommand(name, start, request.HasStep ? request.Step : 1, keyRetentionMs);
        }

        return new CreateRegisterCommand(
            name,
            request.Format,
            RegisterMapper.ToPeriodRule(request),
            request.Chronological,
            start,
            keyRetentionMs,
            request.PeriodStartIds.Count == 0 ? null : request.PeriodStartIds.ToDictionary(),
            ToInt32(request.MaxLength)
        );
    }

    /// <param name="request">The first request that the result answers.</param>
    public static NextGroupResult ToGroupResult(Command request, in CommandResult result) =>
        result.Status == CommandStatus.Ok
            ? new() { Next = SequenceMapper.ToNextResponse(request.TargetName, result) }
            : new() { Problem = CommandErrors.FromResult(result, request).ToProblem() };

    private static string? ValidateNext(NextRequest request) =>
        request switch
        {
            { HasSeries: true, HasDate: false } =>
                "A number of a series needs the date of its document. Send a date such as 2026-12-31.",
            { HasReference: true, HasDate: false } =>
                "Only a document number can have a reference. Use a sequence with a format, and send a date.",
            _ => null,
        };

    /// <remarks>A malformed date becomes the default date, which the command's validation rejects.</remarks>
    private static Command ToNextCommand(NextRequest request)
    {
        var count = request.HasCount ? ToInt32(request.Count) : 1;
        var key = request.HasIdempotencyKey ? request.IdempotencyKey : null;
        return request.HasDate
            ? new IssueNumbersCommand(
                request.Name,
                RegisterMapper.ParseDate(request.Date) ?? default,
                count,
                key,
                request.Series,
                request.HasReference ? request.Reference : null
            )
            : new NextIdsCommand(request.Name, count, CreateIfMissing: !request.MustExist, key);
    }

    private static string? ValidateGroup(NextGroupRequest group)
    {
        if (group is not { Name: "", Session: null })
        {
            return "A group on the stream cannot have a name or a session of its own. Set the name in each request, "
                + "and the session_id of the ExecuteRequest.";
        }

        for (var i = 0; i < group.Requests.Count; i++)
        {
            var request = group.Requests[i];
            if ((request.Session is null ? ValidateNext(request) : SessionErrors.OwnSessionMessage) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    private static NextGroupCommand ToGroupCommand(NextGroupRequest group)
    {
        // One request beyond the limit is enough for the command to be rejected.
        var commands = new Command[Math.Min(group.Requests.Count, NextGroupCommand.MaxRequests + 1)];
        for (var i = 0; i < commands.Length; i++)
        {
            var request = group.Requests[i];
            commands[i] = ToNextCommand(request).WithFence(request.Fence);
        }

        return new NextGroupCommand(commands);
    }

    private static NextGroupResponse ToGroupResponse(NextGroupCommand group, GroupResults results)
    {
        var reply = new NextGroupResponse();
        var requestIndex = 0;
        for (var i = 0; i < results.Results.Count; i++)
        {
            var run = results.Results[i];
            reply.Results.Add(ToGroupResult(group.Requests[requestIndex], run));
            requestIndex += NextGroupCommand.CountRequests(run);
        }

        return reply;
    }
}
