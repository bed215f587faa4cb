using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Implements <see cref="IOrdoAdmin"/>.</summary>
internal sealed class OrdoAdmin(OrdoClient client) : IOrdoAdmin
{
    public Task<Guid> InitializeClusterAsync(
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default
    ) => client.Initializer.InvokeAsync(progress, cancellationToken);

    public async Task<LeaseInfo?> GetLeaseAsync(long id, CancellationToken cancellationToken = default)
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Leases.GetLeaseAsync(request, call),
                new GetLeaseRequest { Id = (ulong)id },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    public IAsyncEnumerable<LeaseInfo> ListLeasesAsync(CancellationToken cancellationToken = default) =>
        client.ReadInvoker.ListAsync(
            static (member, request, call) => member.Leases.ListLeasesAsync(request, call),
            after => new ListLeasesRequest { After = after },
            static page => (page.Leases.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

    public Task RevokeLeaseAsync(long id, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Leases.RevokeLeaseAsync(request, call),
            new RevokeLeaseRequest { Id = (ulong)id },
            cancellationToken
        );

    public async Task<UserInfo> CreateUserAsync(
        string name,
        UserOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(name, "user");
        ArgumentNullException.ThrowIfNull(options);
        var request = new CreateUserRequest { Name = name, Permissions = options.Permissions.ToProto() };
        if (options.Token is { } token)
        {
            request.TokenSha256 = OrdoToken.Hash(token);
        }

        if (options.QuotaPercent is { } quotaPercent)
        {
            request.QuotaPercent = ToQuotaPercent(quotaPercent);
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Users.CreateUserAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<UserInfo?> GetUserAsync(string name, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckName(name, "user");
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Users.GetUserAsync(request, call),
                new GetUserRequest { Name = name },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    public async Task<UserInfo?> GetCurrentUserAsync(CancellationToken cancellationToken = default)
    {
        var reply = await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Users.GetCurrentUserAsync(request, call),
                new GetCurrentUserRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.User?.ToModel();
    }

    public IAsyncEnumerable<UserInfo> ListUsersAsync(CancellationToken cancellationToken = default) =>
        client.ReadInvoker.ListAsync(
            static (member, request, call) => member.Users.ListUsersAsync(request, call),
            after => new ListUsersRequest { After = after },
            static page => (page.Users.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

    public async Task<UserInfo> UpdateUserAsync(
        string name,
        UserUpdate update,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(name, "user");
        ArgumentNullException.ThrowIfNull(update);
        var request = new UpdateUserRequest
        {
            Name = name,
            Permissions = update.Permissions?.ToProto(),
            OldTokens = (Protocol.V1.OldTokenAction)update.OldTokens,
            Bind = update.Bind?.ToProto(),
            Unbind = update.Unbind?.ToProto(),
        };
        if (update.Token is { } token)
        {
            request.TokenSha256 = OrdoToken.Hash(token);
        }

        if (update.QuotaPercent is { } quotaPercent)
        {
            request.QuotaPercent = ToQuotaPercent(quotaPercent);
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Users.UpdateUserAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public Task<bool> DeleteUserAsync(string name, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckName(name, "user");
        return Rejections.TryAsync(
            client.WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Users.DeleteUserAsync(request, call),
                new DeleteUserRequest { Name = name },
                cancellationToken
            ),
            OrdoErrorCode.NotFound
        );
    }

    public async Task ConfirmBackupAsync(CancellationToken cancellationToken = default) =>
        await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Cluster.ConfirmBackupAsync(request, call),
                new ConfirmBackupRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);

    public async Task<ClusterSettings> GetSettingsAsync(CancellationToken cancellationToken = default)
    {
        var reply = await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Cluster.GetSettingsAsync(request, call),
                new GetSettingsRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<ClusterSettings> UpdateSettingsAsync(
        ClusterSettingsUpdate update,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        var request = new UpdateSettingsRequest();
        if (update.AutoCreateSequences is { } autoCreateSequences)
        {
            request.AutoCreateSequences = autoCreateSequences;
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Cluster.UpdateSettingsAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<QuotaInfo> GetQuotasAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Cluster.GetQuotasAsync(request, call),
                new GetQuotasRequest { ReadLevel = readLevel.ToProto() },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<int> AddMemberAsync(
        string peerAddress,
        bool learner = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(peerAddress);
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Cluster.AddMemberAsync(request, call),
                new AddMemberRequest { PeerAddress = peerAddress, Learner = learner },
                cancellationToken
            )
            .ConfigureAwait(false);
        return (int)reply.Id;
    }

    public Task PromoteMemberAsync(int id, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Cluster.PromoteMemberAsync(request, call),
            new PromoteMemberRequest { Id = ToMemberId(id) },
            cancellationToken
        );

    public Task RemoveMemberAsync(int id, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Cluster.RemoveMemberAsync(request, call),
            new RemoveMemberRequest { Id = ToMemberId(id) },
            cancellationToken
        );

    public Task ReplaceMemberAsync(int id, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Cluster.ReplaceMemberAsync(request, call),
            new ReplaceMemberRequest { Id = ToMemberId(id) },
            cancellationToken
        );

    public async Task<int> TransferLeaderAsync(int? memberId = null, CancellationToken cancellationToken = default)
    {
        var request = new TransferLeaderRequest();
        if (memberId is not null)
        {
            request.MemberId = ToMemberId(memberId.Value);
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Cluster.TransferLeaderAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return (int)reply.Leader;
    }

    public async Task<long> BackupAsync(
        Stream destination,
        IProgress<long>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        var chunks = client.StreamInvoker.ReadAsync(
            static member => member.Cluster.Backup(new BackupRequest()),
            cancellationToken
        );
        long size = 0;
        await foreach (var chunk in chunks.ConfigureAwait(false))
        {
            await destination.WriteAsync(chunk.Data.Memory, cancellationToken).ConfigureAwait(false);
            size += chunk.Data.Length;
            progress?.Report(size);
        }

        return size;
    }

    public Task<ResumePlan> PlanResumeAsync(
        IAsyncEnumerable<UsedNumber> numbers,
        ResumeOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(numbers);
        ArgumentNullException.ThrowIfNull(options);
        return options is { Skip: < 0 } or { Skip: not null, All: false }
            ? throw new ArgumentException("Skip requires All, and must be 0 or more.", nameof(options))
            : new ResumePlanner(client, options, cancellationToken).PlanAsync(numbers);
    }

    private static uint ToMemberId(int memberId)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(memberId);
        return (uint)memberId;
    }

    private static uint ToQuotaPercent(int quotaPercent) =>
        quotaPercent is >= 1 and <= 100
            ? (uint)quotaPercent
            : throw new ArgumentOutOfRangeException(
                nameof(quotaPercent),
                $"Invalid limit {quotaPercent}. Use 1 to 100."
            );
}
