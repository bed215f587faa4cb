using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Executes a group of requests for numbers as a unary call, with one result for each request.</summary>
internal sealed class NextGroupOperation : UnaryOperation<NextGroupRequest, NextGroupResponse>
{
    private static readonly OperationError MalformedGroupError = OperationError.Invalid(
        $"A group must have 2 to {NextGroupCommand.MaxRequests} requests, each for one number of the group's sequence "
            + "and without a fence or a session of its own. Either all or none of them have a date, and either all or "
            + "none have an idempotency key. Send other requests separately."
    );

    public override Permission Permission => SequenceOperations.Next.Permission;

    protected override async ValueTask<OperationResult<NextGroupResponse>> ExecuteCoreAsync(
        NextGroupRequest request,
        OperationCall call
    )
    {
        if (await CheckRequestAsync(request, call, Permission, request.Name) is { } rejection)
        {
            return rejection;
        }

        if (TryCreateGroup(request) is not { } group)
        {
            return MalformedGroupError;
        }

        if (group.Command is null)
        {
            return group.ToReply();
        }

        var result = await call.SubmitForAnyResultAsync(group.Command, request.Session);
        return result.IsError ? result.Error : group.ToReply(result.Value);
    }

    /// <remarks>The numbers have been issued, so it is too late to reject the call.</remarks>
    protected override bool TryHoldReply(NextGroupResponse reply, OperationCall call)
    {
        call.Memory?.HoldReply(call.GetReplyBytes(reply));
        return true;
    }

    /// <summary>Gives each request the name of the group. Returns null if the group is malformed.</summary>
    private static PartlyInvalidGroup? TryCreateGroup(NextGroupRequest request)
    {
        if (request.Requests.Count > NextGroupCommand.MaxRequests)
        {
            return null;
        }

        var named = new NextGroupRequest();
        foreach (var original in request.Requests)
        {
            // The permission has been checked only for the name of the group.
            if (original.Name.Length > 0 && original.Name != request.Name)
            {
                return null;
            }

            named.Requests.Add(new NextRequest(original) { Name = request.Name });
        }

        return PartlyInvalidGroup.TryCreate(named);
    }
}
