using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;

namespace Ordo.Server.Operations;

/// <summary>Updates, reads and watches the tree.</summary>
/// <remarks>The operations admit any user, because <see cref="TreeAccess"/> authorizes each path.</remarks>
internal static class TreeOperations
{
    public const long MaxWaitMs = 60_000;

    public static readonly CommandOperation<UpdateTreeRequest, UpdateTreeReply> Update = new(
        Tree.Descriptor,
        nameof(Update)
    )
    {
        Validate = request =>
            request.Operations.Count == 0
                ? "The transaction is empty. Send at least one operation."
                : request.Operations.Select(ValidateUpdate).FirstOrDefault(violation => violation is not null),
        ToCommand = request => new UpdateTreeCommand(
            [.. request.Operations.Select(TreeMessages.ToOperation)],
            AclIdentity.Anyone,
            request.Lease
        ),
        Authorize = TreeAuthorization.AuthorizeUpdateAsync,
        Session = request => request.Session,
        ToReply = (request, result) =>
            new UpdateTreeReply
            {
                Results = { request.Operations.Zip(result.GetPayload<UpdatedTree>().Results, TreeMessages.ToResult) },
            },
        Errors =
        [
            NodeNotFound,
            NodeExists,
            NodeVersionMismatch,
            NodeNotEmpty,
            NodeAccessDenied,
            InvalidNodeOperation,
            TreeQuotaExceeded,
            LeaseNotFound,
        ],
    };

    public static readonly ActionOperation<GetNodeRequest, GetNodeReply> Get = new(
        Tree.Descriptor,
        nameof(Get),
        Permission.None
    )
    {
        Target = _ => "",
        Validate = request =>
            Enum.IsDefined(request.Scope)
                ? ValidatePath(request.Path)
                : $"Invalid scope {(int)request.Scope}. Use 0 (node), 1 (stat) or 2 (subtree).",
        Run = (request, call) => ReadAsync(call, read => read.Get(request)),
        Errors = [NodeAccessDenied, InvalidNodeOperation],
    };

    public static readonly ActionOperation<ListChildrenRequest, ListChildrenReply> ListChildren = new(
        Tree.Descriptor,
        nameof(ListChildren),
        Permission.None
    )
    {
        Target = _ => "",
        Validate = request =>
            request.Limit <= RequestFields.MaxPageSize
                ? ValidatePath(request.Path)
                : $"Invalid limit {request.Limit}. Use at most {RequestFields.MaxPageSize}.",
        Run = (request, call) => ReadAsync(call, read => read.ListChildren(request)),
        Errors = [NodeNotFound, NodeAccessDenied],
    };

    public static readonly ActionOperation<ReadChangesRequest, ReadChangesReply> ReadChanges = new(
        Tree.Descriptor,
        nameof(ReadChanges),
        Permission.None
    )
    {
        Target = _ => "",
        Validate = request =>
            request.WaitMs is >= 0 and <= MaxWaitMs
                ? ValidatePath(request.Path)
                : "The time to wait for a change must be from 0 to 60 seconds.",
        Run = ReadChangesAsync,
        Errors = [NodeAccessDenied],
    };

    private static string? ValidatePath(string path) =>
        TreePath.IsValid(path) ? null : TreeErrors.DescribeInvalidPath(path);

    /// <remarks>The state machine also rejects invalid paths, but like ZooKeeper, it reports some as missing.</remarks>
    private static string? ValidateUpdate(TreeUpdate update) =>
        update switch
        {
            { KindCase: TreeUpdate.KindOneofCase.None } =>
                "An operation has no kind. Set create, set_data, delete, check or set_acl.",
            { Create.Mode: var mode } when !Enum.IsDefined(mode) =>
                $"Invalid mode {(int)mode}. Use 0 (persistent), 1 (ephemeral), 2 (container) or 3 (TTL).",
            _ => ValidatePath(TreeMessages.GetFinalPath(update, sequenceNumber: 0)),
        };

    /// <summary>Catches up with the cluster, and builds the reply outside of the event loop.</summary>
    private static async Task<OperationResult<TReply>> ReadAsync<TReply>(
        OperationCall call,
        Func<TreeRead, OperationResult<TReply>> createReply
    )
        where TReply : IMessage
    {
        var confirmed = await call.ReadAsync<ulong>(Permission.None, name: "", ReadLevel.Linearizable, state =>
            state.Position
        );
        if (confirmed.IsError)
        {
            return confirmed.Error;
        }

        // The tree is fetched only now, so that the call keeps no old version while it waits for its turn.
        var (tree, changedPosition) = call.Member.TreeFeed.Current;
        if (TreeAuthorization.GetAccess(call.Caller, AclIdentity.Anyone) is not { } access)
        {
            return Caller.UnauthenticatedError;
        }

        return createReply(new TreeRead(tree, Math.Max(confirmed.Value, changedPosition), access));
    }

    private static async Task<OperationResult<ReadChangesReply>> ReadChangesAsync(
        ReadChangesRequest request,
        OperationCall call
    )
    {
        if (await TreeAuthorization.AuthorizeReadAsync(call.Caller, request.Path) is { } denial)
        {
            return denial;
        }

        var history = call.Member.TreeHistory;
        var epoch = history.Epoch;
        using var ending = new TimeoutSource(
            TimeSpan.FromMilliseconds(request.WaitMs),
            call.Clock,
            call.Cancellation,
            call.Host.Stopping
        );

        try
        {
            // A change that the caller may not see must not end the call, because the timing would reveal it.
            ulong? after = request.HasAfter ? request.After : null;
            while (true)
            {
                // The wait begins before the read, so that no change can fall between them.
                var wait = history.WaitAsync(request.Path, request.Recursive, ending.Token);
                var isLastRead = request.WaitMs == 0 || ending.IsCancellationRequested || history.Epoch != epoch;
                var reply = await ReadAfterAsync(after);
                if (isLastRead || reply.Value is not { Missed: false, Changes.Count: 0 })
                {
                    return reply;
                }

                after = Math.Max(reply.Value.Position, await wait);
                if (call.Host.Stopping.IsCancellationRequested)
                {
                    return OperationError.MemberStopping;
                }
            }
        }
        finally
        {
            await ending.CancelAsync();
        }

        Task<OperationResult<ReadChangesReply>> ReadAfterAsync(ulong? after) =>
            ReadAsync(call, read => read.ReadChanges(history, request.Path, request.Recursive, after));
    }
}
