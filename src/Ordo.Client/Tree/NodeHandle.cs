using System.Runtime.CompilerServices;
using Ordo.Protocol.V1;
using static Ordo.Client.Rejections;

namespace Ordo.Client;

/// <summary>Binds a path and an optional fence to a client. It holds no state of the tree.</summary>
internal sealed class NodeHandle(OrdoClient client, string path, LockFence? fence) : INode
{
    private static readonly TimeSpan DefaultLeaseTtl = TimeSpan.FromSeconds(10);

    private readonly Fence? _fenceField = fence?.ToProto();

    public string Path => path;

    public INode WithFence(LockFence fence)
    {
        ArgumentNullException.ThrowIfNull(fence);
        return new NodeHandle(client, path, fence);
    }

    public Task<NodeInfo?> GetAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(NodeView.Full, cancellationToken);

    public async Task<NodeMetadata?> GetMetadataAsync(CancellationToken cancellationToken = default) =>
        (await ReadAsync(NodeView.Metadata, cancellationToken).ConfigureAwait(false))?.Metadata;

    public async Task<IReadOnlyList<NodeInfo>> GetSubtreeAsync(CancellationToken cancellationToken = default)
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Tree.GetSubtreeAsync(request, call),
                new GetSubtreeRequest { Path = path },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? [] : [.. reply.Nodes.Select(ProtocolMapper.ToModel)];
    }

    public async Task<NodeChildren> ListChildrenAsync(CancellationToken cancellationToken = default)
    {
        long? firstPosition = null;
        var children = await client
            .ReadInvoker.ListAsync(
                static (member, request, call) => member.Tree.ListChildrenAsync(request, call),
                after => new ListChildrenRequest { Path = path, After = after },
                page =>
                {
                    firstPosition ??= (long)page.Position;
                    return (page.Children.AsEnumerable(), page.NextAfter);
                },
                cancellationToken
            )
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        return new NodeChildren { Children = children, Position = firstPosition!.Value };
    }

    public Task<NodeResult> CreateAsync(
        ReadOnlyMemory<byte> data = default,
        NodeOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new NodeOptions();
        return CreateNodeAsync(options.ToRequest(path, data), options.CreateParents, cancellationToken);
    }

    public async Task<IEphemeralNode> CreateEphemeralAsync(
        ReadOnlyMemory<byte> data = default,
        NodeOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new NodeOptions();
        if (options.Mode is not (NodeMode.Unspecified or NodeMode.Ephemeral))
        {
            throw new ArgumentException($"An ephemeral node cannot have the mode {options.Mode}.", nameof(options));
        }

        var creation = (options with { Mode = NodeMode.Ephemeral, Ttl = null }).ToRequest(path, data);
        var lease = await client
            .Leases.RentAsync(options.Ttl ?? DefaultLeaseTtl, cancellationToken)
            .ConfigureAwait(false);
        try
        {
            if (lease.IsValid)
            {
                creation.LeaseId = lease.Id;
                var created = await CreateNodeAsync(creation, options.CreateParents, cancellationToken)
                    .ConfigureAwait(false);
                if (lease.TryBeginWork())
                {
                    return new EphemeralNode(client.Leases, lease, created.Path);
                }
            }

            throw new OrdoUnavailableException(
                $"The lease of the ephemeral node '{path}' was lost while the node was being created. "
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

    public async Task<NodeResult> UpdateAsync(
        ReadOnlyMemory<byte> data,
        int? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = NodeOperation.Update(path, data, expectedVersion).Message.Update;
        request.Fence = _fenceField;
        ClientLimits.CheckTreeWrite(request);
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Tree.UpdateNodeAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<NodeResult> UpdateAclAsync(
        IReadOnlyList<NodeAclEntry> acl,
        int? expectedAclVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new UpdateNodeAclRequest
        {
            Path = path,
            Acl = { acl.Select(RequestMapper.ToProto) },
            Fence = _fenceField,
        };
        if (expectedAclVersion is not null)
        {
            request.ExpectedAclVersion = expectedAclVersion.Value;
        }

        ClientLimits.CheckTreeWrite(request);
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Tree.UpdateNodeAclAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public Task<bool> DeleteAsync(int? expectedVersion = null, CancellationToken cancellationToken = default)
    {
        var request = NodeOperation.Delete(path, expectedVersion).Message.Delete;
        request.Fence = _fenceField;
        ClientLimits.CheckTreeWrite(request);
        return TryAsync(
            client.WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Tree.DeleteNodeAsync(request, call),
                request,
                cancellationToken
            ),
            OrdoErrorCode.NodeNotFound
        );
    }

    public async Task<bool> DeleteRecursiveAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            // Try the node first. If it may not be deleted, such as the root, its descendants must stay as well.
            return await DeleteAsync(expectedVersion: null, cancellationToken).ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NotEmpty)
        {
            // The node may disappear meanwhile. For example, the cluster deletes a container once it is empty.
            var deletion = new SubtreeDeletion(client, fence, cancellationToken).DeleteDescendantsAsync(path);
            await TryAsync(deletion, OrdoErrorCode.NodeNotFound).ConfigureAwait(false);
            await DeleteAsync(expectedVersion: null, cancellationToken).ConfigureAwait(false);
            return true;
        }
    }

    public async IAsyncEnumerable<NodeChangeSet> WatchAsync(
        bool recursive = false,
        long? afterPosition = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new WatchNodeRequest { Path = path, Recursive = recursive };
        if (afterPosition is { } position)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(position, nameof(afterPosition));
            request.AfterPosition = (ulong)position;
        }

        while (true)
        {
            var reply = await client
                .ReadInvoker.RetryThroughOutagesAsync(token => PollAsync(request, token), cancellationToken)
                .ConfigureAwait(false);
            request.AfterPosition = reply.Position;
            foreach (var changeSet in SplitByTransaction(reply))
            {
                yield return changeSet;
            }
        }
    }

    private static IEnumerable<NodeChangeSet> SplitByTransaction(WatchNodeResponse reply) =>
        reply.Missed
            ? [new NodeChangeSet { Position = (long)reply.Position, Missed = true }]
            : reply.Changes.GroupBy(
                change => (long)change.Position,
                change => change.ToModel(),
                (position, changes) => new NodeChangeSet { Position = position, Changes = [.. changes] }
            );

    private async Task<NodeResult> CreateNodeAsync(
        CreateNodeRequest creation,
        bool createParents,
        CancellationToken cancellationToken
    )
    {
        creation.Fence = _fenceField;
        ClientLimits.CheckTreeWrite(creation);
        try
        {
            var reply = await client
                .WriteInvoker.InvokeAsync(
                    static (member, request, call) => member.Tree.CreateNodeAsync(request, call),
                    creation,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return reply.ToModel();
        }
        catch (OrdoRejectedException rejection)
            when (createParents && rejection.ErrorCode == OrdoErrorCode.NodeNotFound)
        {
            // Work upward, because the user may have no permission on the ancestors that exist.
            var parent = new CreateNodeRequest { Path = creation.Path[..creation.Path.LastIndexOf('/')] };
            var parentCreation = CreateNodeAsync(parent, createParents: true, cancellationToken);
            await TryAsync(parentCreation, OrdoErrorCode.AlreadyExists).ConfigureAwait(false);
            return await CreateNodeAsync(creation, createParents: false, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<NodeInfo?> ReadAsync(NodeView view, CancellationToken cancellationToken)
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Tree.GetNodeAsync(request, call),
                new GetNodeRequest { Path = path, View = view },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    private async Task<WatchNodeResponse> PollAsync(WatchNodeRequest request, CancellationToken cancellationToken)
    {
        using var slot = client.LongPollInvoker.RequestSlot();

        return await client
            .LongPollInvoker.PollAsync(
                slot,
                static (member, request, call) => member.Tree.WatchNodeAsync(request, call),
                remaining => new WatchNodeRequest(request) { Wait = remaining },
                request.HasAfterPosition ? TimeSpan.MaxValue : TimeSpan.Zero,
                cancellationToken
            )
            .ConfigureAwait(false);
    }
}
