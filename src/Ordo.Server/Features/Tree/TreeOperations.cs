using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Updates, reads and watches the tree.</summary>
/// <remarks>The operations allow any user, because <see cref="TreeAccess"/> authorizes each path.</remarks>
internal static class TreeOperations
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    public static readonly CommandOperation<CreateNodeRequest, NodeResult> Create = Write<
        CreateNodeRequest,
        NodeResult
    >(request => [new() { Create = request }], results => results.Single());

    public static readonly CommandOperation<UpdateNodeRequest, NodeResult> Update = Write<
        UpdateNodeRequest,
        NodeResult
    >(request => [new() { Update = request }], results => results.Single());

    public static readonly CommandOperation<DeleteNodeRequest, Empty> Delete = Write<DeleteNodeRequest, Empty>(
        request => [new() { Delete = request }],
        _ => new()
    );

    public static readonly CommandOperation<CommitRequest, CommitResponse> Commit = Write<
        CommitRequest,
        CommitResponse
    >(request => request.Operations, results => new() { Results = { results } }, ValidateTransaction);

    public static readonly CommandOperation<UpdateNodeAclRequest, NodeResult> UpdateAcl = new()
    {
        Validate = request =>
            ValidatePath(request.Path) ?? ValidateAcl(request.Acl) ?? ValidateVersion(request.ExpectedAclVersion),
        ToCommand = TreeMapper.ToCommand,
        Authorize = TreeAuthorization.AuthorizeUpdateAsync,
        ToReply = (request, result) =>
            new NodeResult
            {
                Path = request.Path,
                Metadata = TreeMapper.ToMetadata(result.GetPayload<UpdatedTree>().Results[0].Stat),
            },
        LogsFailure = true,
    };

    public static readonly ActionOperation<GetNodeRequest, Node> Get = new(Permission.None)
    {
        Validate = request => ValidateEnum(request.View) ?? ValidatePath(request.Path),
        Run = (request, call) =>
            ReadAsync(call, read =>
                request.View == NodeView.Metadata ? read.GetMetadata(request.Path) : read.Get(request.Path)
            ),
    };

    public static readonly ActionOperation<GetSubtreeRequest, GetSubtreeResponse> GetSubtree = new(Permission.None)
    {
        Validate = request => ValidatePath(request.Path),
        Run = (request, call) => ReadAsync(call, read => read.GetSubtree(request.Path, call.TryHoldReplyBytes)),
    };

    public static readonly ActionOperation<ListChildrenRequest, ListChildrenResponse> ListChildren = new(
        Permission.None
    )
    {
        Validate = request => Page.ValidateLimit(request.HasLimit, request.Limit) ?? ValidatePath(request.Path),
        Run = (request, call) => ReadAsync(call, read => read.ListChildren(request)),
    };

    public static readonly ActionOperation<WatchNodeRequest, WatchNodeResponse> Watch = new(Permission.None)
    {
        Validate = request => ValidateWait(request.Wait, MaxWait) ?? ValidatePath(request.Path),
        Run = WatchAsync,
    };

    /// <summary>
    /// Defines a write as a transaction, so that an operation behaves the same alone and among others.
    /// </summary>
    private static CommandOperation<TRequest, TReply> Write<TRequest, TReply>(
        Func<TRequest, IReadOnlyList<NodeOperation>> getOperations,
        Func<IEnumerable<NodeResult>, TReply> toReply,
        Func<TRequest, string?>? validate = null
    )
        where TRequest : class, new()
        where TReply : class, new() =>
        new()
        {
            Validate = request =>
                validate?.Invoke(request)
                ?? getOperations(request).Select(ValidateOperation).FirstOrDefault(violation => violation is not null),
            ToCommand = request => TreeMapper.ToCommand(getOperations(request)),
            Authorize = TreeAuthorization.AuthorizeUpdateAsync,
            ToReply = (request, result) =>
                toReply(getOperations(request).Zip(result.GetPayload<UpdatedTree>().Results, TreeMapper.ToResult)),
        };

    private static string? ValidatePath(string path) =>
        TreePath.IsValid(path) ? null : TreeErrors.DescribeInvalidPath(path);

    private static string? ValidateAcl(IEnumerable<NodeAclEntry> acl) =>
        acl.SelectMany(entry => entry.Permissions)
            .All(value => value != AclPermission.Unspecified && Enum.IsDefined(value))
            ? null
            : "An ACL entry has an unknown permission. Use read, write, create, delete or admin.";

    /// <remarks>Like ZooKeeper, the state machine would skip the check for this version.</remarks>
    private static string? ValidateVersion(int? version) =>
        version == TreeRules.AnyVersion
            ? $"Invalid expected version {version}. To accept every version, omit it."
            : null;

    private static string? ValidateTransaction(CommitRequest request) =>
        request.Operations switch
        {
            [] => "The transaction is empty. Send at least one operation.",
            var operations when operations.Any(HasOwnFenceOrSession) =>
                "An operation cannot have a fence or a session of its own. Set them on the transaction.",
            var operations when TreeMapper.GetLeaseIds(operations).Skip(1).Any() =>
                "The ephemeral nodes of a transaction have different leases. Use one lease for all of them.",
            _ => null,
        };

    private static bool HasOwnFenceOrSession(NodeOperation operation) =>
        (operation.Create?.Fence ?? operation.Update?.Fence ?? operation.Delete?.Fence) is not null
        || (operation.Create?.Session ?? operation.Update?.Session ?? operation.Delete?.Session) is not null;

    /// <remarks>The state machine also rejects invalid paths, but like ZooKeeper, it reports some as missing.</remarks>
    private static string? ValidateOperation(NodeOperation operation) =>
        operation switch
        {
            { KindCase: NodeOperation.KindOneofCase.None } =>
                "An operation has no kind. Set create, update, delete or check.",
            { Update.HasData: false } => "The update has no data. To erase the data of the node, send an empty string.",
            { Create: { HasLeaseId: true, Mode: not NodeMode.Ephemeral } } =>
                "Only ephemeral nodes have a lease. Set mode to ephemeral, or omit leaseId.",
            { Create: { HasLeaseId: false, Mode: NodeMode.Ephemeral } } =>
                "An ephemeral node needs a lease. Create one, and send its ID as leaseId.",
            { Create: { } create } when (ValidateEnum(create.Mode) ?? ValidateAcl(create.Acl)) is { } violation =>
                violation,
            _ => ValidatePath(TreeMapper.GetFinalPath(operation, sequenceNumber: 0))
                ?? ValidateVersion(
                    operation.Update?.ExpectedVersion
                        ?? operation.Delete?.ExpectedVersion
                        ?? operation.Check?.ExpectedVersion
                ),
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
            return AccessErrors.Unauthenticated;
        }

        return createReply(new TreeRead(tree, Math.Max(confirmed.Value, changedPosition), access));
    }

    private static async Task<OperationResult<WatchNodeResponse>> WatchAsync(
        WatchNodeRequest request,
        OperationCall call
    )
    {
        if (await TreeAuthorization.AuthorizeReadAsync(call.Caller, request.Path) is { } denial)
        {
            return denial;
        }

        var waitMs = request.Wait?.ToMs() ?? DefaultWatchMs;
        var recent = call.Member.RecentTreeChanges;
        var epoch = recent.Epoch;
        using var ending = new TimeoutSource(
            TimeSpan.FromMilliseconds(waitMs),
            call.Clock,
            call.Cancellation,
            call.Host.Stopping
        );

        try
        {
            // A change that the caller may not see must not end the call, because the timing would reveal it.
            ulong? after = request.HasAfterPosition ? request.AfterPosition : null;
            while (true)
            {
                // The wait begins before the read, so that no change can fall between them.
                var wait = recent.WaitAsync(request.Path, request.Recursive, ending.Token);
                var isLastRead = waitMs == 0 || ending.IsCancellationRequested || recent.Epoch != epoch;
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

        Task<OperationResult<WatchNodeResponse>> ReadAfterAsync(ulong? after) =>
            ReadAsync(call, read => read.ReadChanges(recent, request.Path, request.Recursive, after));
    }
}
