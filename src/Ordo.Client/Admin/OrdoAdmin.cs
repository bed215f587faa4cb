using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Manages the users, quotas, members and backups of a cluster, and lets sequences issue IDs again after a restore.
/// </summary>
/// <remarks>
/// <para>
/// Get it from <see cref="IOrdoClient.Admin"/>. It shares that client's connection, credentials and timeout, and it is
/// thread-safe. In a cluster that has users, its methods need the admin permission.
/// </para>
/// <para>
/// Several of these operations are not idempotent. The client retries such an operation only if the cluster can detect
/// the duplicate request, or if the earlier attempt certainly had no effect. Otherwise, the client throws
/// <see cref="OrdoOutcomeUnknownException"/>. Each method says how to find out what happened.
/// </para>
/// </remarks>
/// <example>
/// <code>
/// string token = OrdoAdmin.GenerateToken();
/// await client.Admin.GrantAsync("shop", new UserPermissions { Write = ["shop."] }, token);
/// </code>
/// </example>
public sealed class OrdoAdmin
{
    private const int TokenBytes = 20;
    private const int MaxUsedNumbersPerRequest = 1000;

    private readonly OrdoClient _client;

    internal OrdoAdmin(OrdoClient client) => _client = client;

    /// <summary>Generates a token for <see cref="GrantAsync"/>. It does not contact the cluster.</summary>
    /// <returns><c>ordo-</c> followed by 160 random bits in hexadecimal.</returns>
    public static string GenerateToken() =>
        $"ordo-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(TokenBytes))}";

    /// <summary>Creates a new cluster from members that are running with empty data directories.</summary>
    /// <remarks>
    /// <para>
    /// Call it once, and never as part of an application's startup. A new cluster issues every number again, so
    /// restore a cluster that has lost its data from a backup instead.
    /// </para>
    /// <para>
    /// The call waits for all configured members, for about <see cref="OrdoClientOptions.Timeout"/>. If the members
    /// are configured with an admin token, the client needs that token.
    /// </para>
    /// </remarks>
    /// <param name="progress">Receives each new reason why the call is waiting.</param>
    /// <param name="cancellationToken">Ends the wait. An initialization that has begun may still complete.</param>
    /// <returns>The random ID of the cluster, once the cluster serves requests.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The cluster exists (<see cref="OrdoErrorCode.AlreadyInitialized"/>), the credentials are not valid, or a member
    /// has refused. For example, a member refuses if an existing cluster has contacted it.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">A member is missing. The message names it.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The cluster may have been created. It is safe to call again.
    /// </exception>
    public Task<Guid> InitializeClusterAsync(
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default
    ) => _client.Initializer.InvokeAsync(progress, cancellationToken);

    /// <summary>Lists the leases that have not ended. The read permission on all names is sufficient.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leases, in the order of their IDs.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    public async IAsyncEnumerable<LeaseInfo> ListLeasesAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListLeasesRequest();
        ListLeasesReply page;
        do
        {
            page = await _client
                .UnaryInvoker.InvokeReadAsync(
                    static (member, request, options) => member.LeasesClient.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var lease in page.Leases)
            {
                var user = lease.User.Length == 0 ? null : lease.User;
                yield return new LeaseInfo(
                    (long)lease.Id,
                    TimeSpan.FromMilliseconds(lease.TtlMs),
                    user,
                    (int)lease.LockCount
                );
                request.After = lease.Id;
            }
        } while (page.Leases.Count == ClientLimits.ListPageSize);
    }

    /// <summary>Ends the lease of any client.</summary>
    /// <remarks>
    /// Writes with the lease's fencing tokens are rejected at once. Its locks are granted again only after one more
    /// TTL, because the holder may still be working.
    /// </remarks>
    /// <param name="leaseId">The ID of the lease.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>A task that completes when the lease has ended.</returns>
    /// <exception cref="OrdoRejectedException">The lease does not exist, or the caller is not an admin.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The lease may have ended. It is safe to call again.</exception>
    public Task RevokeLeaseAsync(long leaseId, CancellationToken cancellationToken = default) =>
        _client.SessionlessInvoker.InvokeAsync(
            static (member, request, options) => member.LeasesClient.RevokeAsync(request, options),
            new EndLeaseRequest { Id = (ulong)leaseId },
            cancellationToken
        );

    /// <summary>Returns the user that this client's credentials identify. Any user may call it.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The user, or null if the cluster has no users or the client belongs to an embedded member.</returns>
    /// <exception cref="OrdoRejectedException">The credentials are not valid.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    public async Task<UserInfo?> GetCurrentUserAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, options) => member.AccessControlClient.GetCurrentUserAsync(request, options),
                new GetCurrentUserRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.User is null ? null : ToUserInfo(reply.User);
    }

    /// <summary>Reads the settings that are stored in the cluster. Any user may call it.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The current settings. The read is linearizable, so it needs a quorum.</returns>
    /// <inheritdoc cref="GetCurrentUserAsync" path="/exception"/>
    public async Task<ClusterSettings> GetSettingsAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, options) => member.ClusterClient.GetSettingsAsync(request, options),
                new GetSettingsRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return new ClusterSettings(reply.AutoCreateSequences);
    }

    /// <summary>Replaces the settings that are stored in the cluster.</summary>
    /// <param name="settings">The new settings. They apply to all members, and are included in backups.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <exception cref="OrdoRejectedException">The caller is not an admin.</exception>
    /// <exception cref="OrdoUnavailableException">Nothing was changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The change may have taken effect. It is safe to repeat.
    /// </exception>
    public Task SetSettingsAsync(ClusterSettings settings, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return _client.WriteInvoker.InvokeWriteAsync(
            static (member, request, options) => member.ClusterClient.SetSettingsAsync(request, options),
            new SetSettingsRequest { AutoCreateSequences = settings.AutoCreateSequences },
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }

    /// <summary>Lists the users and their permissions.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// The users, ordered by name. If the list is empty, access control is off and every client has all permissions.
    /// </returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    public async Task<IReadOnlyList<UserInfo>> ListUsersAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, options) => member.AccessControlClient.ListUsersAsync(request, options),
                new ListUsersRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. reply.Users.Select(ToUserInfo)];
    }

    /// <summary>Creates a user, or replaces the permissions of an existing one.</summary>
    /// <remarks>
    /// The first user must have the admin permission with the empty prefix, which matches all names. Once a user
    /// exists, the cluster rejects every client that has no credentials, even the client that created the user.
    /// </remarks>
    /// <param name="user">The name of the user: 1 to 200 letters, digits, '.', '_', ':' or '-'.</param>
    /// <param name="permissions">All permissions that the user will have, with 1 to 100 prefixes in total.</param>
    /// <param name="token">
    /// A new token from <see cref="GenerateToken"/>, or null to keep the current token. A token must have at least 20
    /// characters. Store it, because the cluster receives only its SHA-256 hash. A user without a token needs a client
    /// certificate.
    /// </param>
    /// <param name="quotaPercent">
    /// The user's limit, from 1 to 100 percent of the memory budget and of each maximum count, or null to keep the
    /// current value. The initial value is 100, which means that the user has no limit of its own.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>The user after the change.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">No admin would be left, or there are too many users.</exception>
    /// <exception cref="OrdoUnavailableException">Nothing was changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The change may have taken effect. Keep <paramref name="token"/>, because it may now be the only valid one.
    /// </exception>
    public async Task<UserInfo> GrantAsync(
        string user,
        UserPermissions permissions,
        string? token = null,
        int? quotaPercent = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(user, "user");
        ArgumentNullException.ThrowIfNull(permissions);
        if (quotaPercent is < 1 or > 100)
        {
            throw new ArgumentOutOfRangeException(nameof(quotaPercent), $"Invalid limit {quotaPercent}. Use 1 to 100.");
        }

        var request = new GrantRequest
        {
            Name = user,
            Grants = new Grants
            {
                Read = { permissions.Read },
                Write = { permissions.Write },
                Admin = { permissions.Admin },
            },
            QuotaPercent = (uint)(quotaPercent ?? 0),
        };
        if (token is not null)
        {
            ClientLimits.CheckToken(token);
            request.TokenSha256 = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
        }

        var reply = await _client
            .WriteInvoker.InvokeWriteAsync(
                static (member, request, options) => member.AccessControlClient.GrantAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ToUserInfo(reply);
    }

    /// <summary>Removes a user. The user's token and certificates stop working.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="cancellationToken">Ends the wait. The user may still be removed.</param>
    /// <returns>A task that completes when the user has been removed.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="OrdoRejectedException">The user does not exist, or is the last admin.</exception>
    /// <exception cref="OrdoUnavailableException">The user was not removed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// Use <see cref="ListUsersAsync"/> to see whether the user still exists.
    /// </exception>
    public Task RevokeAsync(string user, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckName(user, "user");
        return _client.WriteInvoker.InvokeWriteAsync(
            static (member, request, options) => member.AccessControlClient.RevokeAsync(request, options),
            new RevokeRequest { Name = user },
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }

    /// <summary>Lists the usage and the limit of each quota.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// The cluster-wide quotas, followed by those of each user who owns data. The largest user comes first.
    /// </returns>
    /// <inheritdoc cref="ListUsersAsync" path="/exception"/>
    public async Task<IReadOnlyList<QuotaInfo>> ListQuotasAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, options) => member.ClusterClient.ListQuotasAsync(request, options),
                new ListQuotasRequest(),
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. reply.Quotas.Select(ToQuotaInfo)];
    }

    /// <summary>Adds a running member to the cluster.</summary>
    /// <remarks>
    /// A follower forwards the request to the leader, except for its own removal. In that case, a remote client tries
    /// another member.
    /// </remarks>
    /// <param name="peerAddress">The <c>host:port</c> of the new member's peer port.</param>
    /// <param name="asLearner">
    /// True to keep the member a learner, or false to make it a voter once it has caught up.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>The ID of the new member. It may still be catching up.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The change is not possible in the current configuration.</exception>
    /// <exception cref="OrdoUnavailableException">
    /// Nothing was changed, for example because there is no leader.
    /// </exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The change may have taken effect. Check <see cref="IOrdoClient.DescribeClusterAsync"/> before you repeat it.
    /// </exception>
    public Task<int> AddMemberAsync(
        string peerAddress,
        bool asLearner = false,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(peerAddress);
        var request = asLearner
            ? new ChangeMembersRequest { AddLearner = peerAddress }
            : new ChangeMembersRequest { Add = peerAddress };
        return ChangeMembersAsync(request, cancellationToken);
    }

    /// <summary>Makes a learner a voter, once it has caught up.</summary>
    /// <param name="memberId">The ID of the learner.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    public Task PromoteMemberAsync(int memberId, CancellationToken cancellationToken = default) =>
        ChangeMembersAsync(new ChangeMembersRequest { Promote = ToMemberId(memberId) }, cancellationToken);

    /// <summary>Removes a member permanently.</summary>
    /// <param name="memberId">The ID of the member.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    public Task RemoveMemberAsync(int memberId, CancellationToken cancellationToken = default) =>
        ChangeMembersAsync(new ChangeMembersRequest { Remove = ToMemberId(memberId) }, cancellationToken);

    /// <summary>Lets a member that has lost its disk rejoin with an empty data directory.</summary>
    /// <param name="memberId">The ID of the member.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the cluster accepts the new data directory.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    public Task ReplaceMemberAsync(int memberId, CancellationToken cancellationToken = default) =>
        ChangeMembersAsync(new ChangeMembersRequest { Replace = ToMemberId(memberId) }, cancellationToken);

    /// <summary>Makes another member the leader, for example before the current leader is stopped.</summary>
    /// <param name="memberId">The ID of the new leader, or null to let the current leader choose.</param>
    /// <param name="cancellationToken">Ends the wait. The transfer may still happen.</param>
    /// <returns>The ID of the new leader.</returns>
    /// <exception cref="ArgumentException">The ID is not positive.</exception>
    /// <exception cref="OrdoRejectedException">The member does not exist, or did not take over in time.</exception>
    /// <exception cref="OrdoUnavailableException">No leader was found. The etcd backend never has one.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// Use <see cref="IOrdoClient.DescribeClusterAsync"/> to see which member leads.
    /// </exception>
    public async Task<int> TransferLeaderAsync(int? memberId = null, CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .SessionlessInvoker.InvokeAsync(
                static (member, request, options) => member.ClusterClient.TransferLeaderAsync(request, options),
                new TransferLeaderRequest { To = memberId is { } id ? ToMemberId(id) : 0 },
                cancellationToken
            )
            .ConfigureAwait(false);
        return (int)reply.Leader;
    }

    /// <summary>Writes a backup of the whole cluster, in the format that <c>ordo restore</c> reads.</summary>
    /// <remarks>
    /// The backup is a consistent snapshot of the cluster at one moment. A member sends at most 25 MB/s, and the
    /// client's timeout applies to each chunk instead of the whole call. If the call fails, discard what was written.
    /// </remarks>
    /// <param name="destination">Receives the backup. It is neither flushed nor closed.</param>
    /// <param name="progress">Receives the number of bytes written so far, after each chunk.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The size of the backup in bytes.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">
    /// No member responded in time, or the transfer was interrupted.
    /// </exception>
    public async Task<long> BackupAsync(
        Stream destination,
        IProgress<long>? progress = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        var chunks = _client.StreamInvoker.ReadAsync(
            static member => member.ClusterClient.Backup(new BackupRequest()),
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

    /// <summary>Resumes a sequence after a restore, in all its periods and series.</summary>
    /// <remarks>
    /// No counter moves back. The numbers also raise a sequence that is not suspended. They are sent in batches of
    /// 1,000, and only the last batch resumes the sequence. If a batch fails, the earlier ones stay in effect.
    /// </remarks>
    /// <param name="sequence">The name of the sequence.</param>
    /// <param name="usedNumbers">
    /// The highest number in use of every period and series, written as for <see cref="ISequence.AdvanceAsync"/>.
    /// There must be at least one. If one is missing or too low, the sequence can issue duplicates.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>False if nothing changed.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The sequence does not exist, or the request does not fit it.</exception>
    /// <exception cref="OrdoUnavailableException">The sequence was not resumed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    public async Task<bool> ResumeSequenceAsync(
        string sequence,
        IReadOnlyCollection<string> usedNumbers,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(sequence);
        ArgumentNullException.ThrowIfNull(usedNumbers);
        ArgumentOutOfRangeException.ThrowIfZero(usedNumbers.Count);
        var batches = usedNumbers.Chunk(MaxUsedNumbersPerRequest).ToArray();
        var isChanged = false;
        for (var index = 0; index < batches.Length; index++)
        {
            var batch = new UsedNumbers { Numbers = { batches[index] }, HasMore = index < batches.Length - 1 };
            var request = new ResumeRequest { Name = sequence, UsedNumbers = batch };
            isChanged |= await ResumeAsync(request, cancellationToken).ConfigureAwait(false);
        }

        return isChanged;
    }

    /// <summary>Resumes a sequence that has never issued a number, neither before nor after the backup.</summary>
    /// <param name="sequence">The name of the sequence.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <inheritdoc cref="ResumeSequenceAsync" path="/returns|/exception"/>
    public Task<bool> ResumeUnusedSequenceAsync(string sequence, CancellationToken cancellationToken = default)
    {
        ClientLimits.CheckName(sequence);
        return ResumeAsync(new ResumeRequest { Name = sequence, NoNumbers = true }, cancellationToken);
    }

    /// <summary>Resumes a sequence that your complete records do not mention. It continues from the backup.</summary>
    /// <param name="sequence">The name of the sequence. <see cref="SequenceInfo.MustBeNamed"/> must be false.</param>
    /// <param name="skip">
    /// How many IDs to skip as a margin, at least 0. A suspended sequence without a format requires it. All other
    /// sequences ignore it.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <inheritdoc cref="ResumeSequenceAsync" path="/returns|/exception"/>
    public Task<bool> ResumeOmittedSequenceAsync(
        string sequence,
        long? skip,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckName(sequence);
        var omitted = skip is { } count ? new OmittedSequence { Skip = count } : new OmittedSequence();
        return ResumeAsync(new ResumeRequest { Name = sequence, Omitted = omitted }, cancellationToken);
    }

    /// <summary>Ends the suspension of new sequence names, which is the last step after a restore.</summary>
    /// <param name="allSequencesCreated">
    /// States that every sequence with numbers in use exists in this cluster. It must be true. A missing sequence would
    /// start again at its first number.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>False if new names were not suspended.</returns>
    /// <exception cref="OrdoRejectedException">A sequence is still suspended, or the argument is false.</exception>
    /// <exception cref="OrdoUnavailableException">Nothing was changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    public async Task<bool> ResumeNewNamesAsync(bool allSequencesCreated, CancellationToken cancellationToken = default)
    {
        var reply = await _client
            .WriteInvoker.InvokeWriteAsync(
                static (member, request, options) => member.ClusterClient.ResumeNewNamesAsync(request, options),
                new ResumeNewNamesRequest { AllSequencesCreated = allSequencesCreated },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.Changed;
    }

    private static uint ToMemberId(int memberId)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(memberId);
        return (uint)memberId;
    }

    private static UserInfo ToUserInfo(User user)
    {
        var permissions = new UserPermissions
        {
            Read = [.. user.Grants.Read],
            Write = [.. user.Grants.Write],
            Admin = [.. user.Grants.Admin],
        };
        return new UserInfo(user.Name, user.HasToken, permissions, (int)user.QuotaPercent);
    }

    private static QuotaInfo ToQuotaInfo(Quota quota) =>
        new(
            ProtocolMapper.NullIfEmpty(quota.User),
            quota.Resource,
            quota.Count,
            quota.MaxCount,
            quota.Bytes,
            quota.MaxBytes
        )
        {
            UsedPercent = quota.UsedPercent,
        };

    private async Task<int> ChangeMembersAsync(ChangeMembersRequest request, CancellationToken cancellationToken)
    {
        var reply = await _client
            .SessionlessInvoker.InvokeAsync(
                static (member, request, options) => member.ClusterClient.ChangeMembersAsync(request, options),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return (int)reply.Member;
    }

    private async Task<bool> ResumeAsync(ResumeRequest request, CancellationToken cancellationToken)
    {
        var reply = await _client
            .WriteInvoker.InvokeWriteAsync(
                static (member, request, options) => member.SequencesClient.ResumeAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.Changed;
    }
}
