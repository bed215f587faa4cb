using System.Runtime.CompilerServices;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Binds the tree and an optional fence to a client. It holds no state of the tree.</summary>
internal sealed class TreeHandle(OrdoClient client, string? fenceHeader = null) : ITree
{
    /// <summary>So many deletions fit in one request, even with the longest paths.</summary>
    private const int DeletionsPerTransaction = 200;

    private static readonly TimeSpan DefaultLeaseTtl = TimeSpan.FromSeconds(10);

    private static readonly UnaryRpc<UpdateTreeRequest, UpdateTreeReply> UpdateRpc = static (member, request, call) =>
        member.TreeClient.UpdateAsync(request, call);

    public ITree WithFence(LockFence fence) => new TreeHandle(client, FenceHeader.Format(fence));

    public async Task<TreeNodeInfo?> GetAsync(string path, CancellationToken cancellationToken = default) =>
        (await ReadAsync(path, NodeScope.Node, cancellationToken).ConfigureAwait(false)).SingleOrDefault();

    public async Task<NodeMetadata?> GetMetadataAsync(string path, CancellationToken cancellationToken = default) =>
        (await ReadAsync(path, NodeScope.Stat, cancellationToken).ConfigureAwait(false)).SingleOrDefault()?.Metadata;

    public Task<IReadOnlyList<TreeNodeInfo>> GetSubtreeAsync(
        string path,
        CancellationToken cancellationToken = default
    ) => ReadAsync(path, NodeScope.Subtree, cancellationToken);

    public async Task<NodeChildren> GetChildrenAsync(string path, CancellationToken cancellationToken = default)
    {
        var names = new List<string>();
        long? firstPosition = null;
        ListChildrenReply page;
        do
        {
            page = await client
                .UnaryInvoker.InvokeReadAsync(
                    static (member, request, call) => member.TreeClient.ListChildrenAsync(request, call),
                    new ListChildrenRequest { Path = path, After = names.LastOrDefault("") },
                    cancellationToken
                )
                .ConfigureAwait(false);
            names.AddRange(page.Names);
            firstPosition ??= (long)page.Position;
        } while (page.HasMore);

        return new NodeChildren(names, firstPosition.Value);
    }

    public Task<string> CreateAsync(
        string path,
        ReadOnlyMemory<byte> data = default,
        CreateNodeOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new CreateNodeOptions();
        var creation = TreeMapper.ToCreation(path, data, options);
        return CreateNodeAsync(creation, leaseId: 0, options.CreateParents, cancellationToken);
    }

    public async Task<IEphemeralNode> CreateEphemeralAsync(
        string path,
        ReadOnlyMemory<byte> data = default,
        CreateNodeOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new CreateNodeOptions();
        if (options.IsContainer)
        {
            throw new ArgumentException("An ephemeral node cannot be a container.", nameof(options));
        }

        var creation = TreeMapper.ToCreation(path, data, options with { Ttl = null });
        creation.Create.Mode = NodeMode.Ephemeral;
        var lease = await client
            .Leases.RentAsync(options.Ttl ?? DefaultLeaseTtl, cancellationToken)
            .ConfigureAwait(false);
        try
        {
            var createdPath = await CreateNodeAsync(creation, lease.Id, options.CreateParents, cancellationToken)
                .ConfigureAwait(false);
            return lease.TryBeginWork()
                ? new EphemeralNode(client.Leases, lease, createdPath)
                : throw new OrdoUnavailableException(
                    $"The lease of the ephemeral node '{createdPath}' was lost while the node was being created. "
                        + "Check the cluster's health, or use a longer TTL."
                );
        }
        catch
        {
            // This deletes the node if it was created, and makes a delayed copy of the request fail.
            await client.Leases.CloseAsync(lease).ConfigureAwait(false);
            throw;
        }
    }

    public async Task<NodeMetadata> SetAsync(
        string path,
        ReadOnlyMemory<byte> data,
        int? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        var results = await CommitAsync([NodeOperation.Set(path, data, expectedVersion)], cancellationToken)
            .ConfigureAwait(false);
        return results[0].Metadata!;
    }

    public async Task<NodeMetadata> SetAclAsync(
        string path,
        IReadOnlyList<NodeAclEntry> acl,
        int? expectedAclVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        var set = new NodeAclUpdate { Acl = { acl.Select(TreeMapper.ToRule) } };
        if (expectedAclVersion is { } version)
        {
            set.ExpectedAclVersion = version;
        }

        var results = await UpdateAsync([new TreeUpdate { Path = path, SetAcl = set }], leaseId: 0, cancellationToken)
            .ConfigureAwait(false);
        return results[0].Metadata!;
    }

    public Task DeleteAsync(string path, int? expectedVersion = null, CancellationToken cancellationToken = default) =>
        CommitAsync([NodeOperation.Delete(path, expectedVersion)], cancellationToken);

    public async Task DeleteRecursiveAsync(string path, CancellationToken cancellationToken = default)
    {
        // Try the node first. If it may not be deleted, such as the root, its descendants must stay as well.
        if (await TryAsync(DeleteNodeAsync(), OrdoErrorCode.NodeNotEmpty).ConfigureAwait(false))
        {
            return;
        }

        var children = await GetChildrenAsync(path, cancellationToken).ConfigureAwait(false);
        foreach (var batch in children.Names.Select(name => $"{path}/{name}").Chunk(DeletionsPerTransaction))
        {
            // Most nodes are leaves, so one transaction usually deletes the whole batch.
            var deletion = CommitAsync([.. batch.Select(child => NodeOperation.Delete(child))], cancellationToken);
            if (await TryAsync(deletion, OrdoErrorCode.NodeNotEmpty, OrdoErrorCode.NodeNotFound).ConfigureAwait(false))
            {
                continue;
            }

            foreach (var child in batch)
            {
                await TryAsync(DeleteRecursiveAsync(child, cancellationToken), OrdoErrorCode.NodeNotFound)
                    .ConfigureAwait(false);
            }
        }

        // The cluster may already have deleted an empty container or TTL node.
        await TryAsync(DeleteNodeAsync(), OrdoErrorCode.NodeNotFound).ConfigureAwait(false);

        Task DeleteNodeAsync() => DeleteAsync(path, expectedVersion: null, cancellationToken);
    }

    public Task<IReadOnlyList<NodeOperationResult>> CommitAsync(
        IReadOnlyList<NodeOperation> operations,
        CancellationToken cancellationToken = default
    ) => UpdateAsync(operations.Select(operation => operation.Update), leaseId: 0, cancellationToken);

    public async IAsyncEnumerable<TreeChangeSet> WatchAsync(
        string path,
        bool recursive = false,
        long? afterPosition = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ReadChangesRequest { Path = path, Recursive = recursive };
        if (afterPosition is { } position)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(position, nameof(afterPosition));
            request.After = (ulong)position;
        }

        while (true)
        {
            var reply = await PollUntilAnsweredAsync(request, cancellationToken).ConfigureAwait(false);
            request.After = reply.Position;
            foreach (var changeSet in TreeMapper.ToChangeSets(reply))
            {
                yield return changeSet;
            }
        }
    }

    /// <summary>Waits for a call, and returns false if it is rejected with one of the expected errors.</summary>
    private static async Task<bool> TryAsync(Task call, params OrdoErrorCode[] expectedErrors)
    {
        try
        {
            await call.ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (expectedErrors.Contains(rejection.ErrorCode))
        {
            return false;
        }
    }

    private async Task<string> CreateNodeAsync(
        TreeUpdate creation,
        ulong leaseId,
        bool createParents,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var results = await UpdateAsync([creation], leaseId, cancellationToken).ConfigureAwait(false);
            return results[0].Path;
        }
        catch (OrdoRejectedException rejection)
            when (createParents && rejection.ErrorCode == OrdoErrorCode.NodeNotFound)
        {
            // Work upward, because the user may have no permission on the ancestors that exist.
            var parent = NodeOperation.Create(creation.Path[..creation.Path.LastIndexOf('/')]);
            var parentCreation = CreateNodeAsync(parent.Update, leaseId: 0, createParents: true, cancellationToken);
            await TryAsync(parentCreation, OrdoErrorCode.NodeExists).ConfigureAwait(false);
            return await CreateNodeAsync(creation, leaseId, createParents: false, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private async Task<IReadOnlyList<NodeOperationResult>> UpdateAsync(
        IEnumerable<TreeUpdate> operations,
        ulong leaseId,
        CancellationToken cancellationToken
    )
    {
        var request = new UpdateTreeRequest { Operations = { operations }, Lease = leaseId };
        if (request.CalculateSize() is > ClientLimits.MaxTreeUpdateBytes and var bytes)
        {
            throw new ArgumentException(
                $"The write is too large ({bytes} bytes). Send at most {ClientLimits.MaxTreeUpdateBytes} bytes of "
                    + "paths, data and ACLs at a time.",
                nameof(operations)
            );
        }

        var reply = await client
            .WriteInvoker.InvokeWriteAsync(
                FenceHeader.AddTo(UpdateRpc, fenceHeader),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. reply.Results.Select(TreeMapper.ToResult)];
    }

    private async Task<IReadOnlyList<TreeNodeInfo>> ReadAsync(
        string path,
        NodeScope scope,
        CancellationToken cancellationToken
    )
    {
        var reply = await client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, call) => member.TreeClient.GetAsync(request, call),
                new GetNodeRequest { Path = path, Scope = scope },
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. reply.Nodes.Select(node => TreeMapper.ToNode(node, reply.Position))];
    }

    private async Task<ReadChangesReply> PollUntilAnsweredAsync(
        ReadChangesRequest request,
        CancellationToken cancellationToken
    )
    {
        using var slot = client.LongPollInvoker.RequestSlot();
        var failureCount = 0;
        while (true)
        {
            try
            {
                return await client
                    .LongPollInvoker.PollAsync(
                        slot,
                        static (member, request, call) => member.TreeClient.ReadChangesAsync(request, call),
                        waitMs => new ReadChangesRequest(request) { WaitMs = waitMs },
                        request.HasAfter ? TimeSpan.MaxValue : TimeSpan.Zero,
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
            catch (OrdoUnavailableException)
            {
                await client
                    .UnaryInvoker.DelayBeforeRetryAsync(failureCount++, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }
}
