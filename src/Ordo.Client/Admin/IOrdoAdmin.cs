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
/// string token = OrdoToken.Generate();
/// var permissions = new UserPermissions { Write = ["shop."] };
/// await client.Admin.CreateUserAsync("shop", new UserOptions { Token = token, Permissions = permissions });
/// </code>
/// </example>
public interface IOrdoAdmin
{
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
    Task<Guid> InitializeClusterAsync(
        IProgress<string>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reads a lease. The read permission on all names is sufficient.</summary>
    /// <param name="id">The ID of the lease.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The lease, or null if it does not exist.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<LeaseInfo?> GetLeaseAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>Lists the leases that have not ended. The read permission on all names is sufficient.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leases, in the order of their IDs.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    IAsyncEnumerable<LeaseInfo> ListLeasesAsync(CancellationToken cancellationToken = default);

    /// <summary>Ends the lease of any client.</summary>
    /// <remarks>
    /// Writes with the lease's fencing tokens are rejected at once. Its locks are granted again only after one more
    /// TTL, because the holder may still be working.
    /// </remarks>
    /// <param name="id">The ID of the lease.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>A task that completes when the lease has ended.</returns>
    /// <exception cref="OrdoRejectedException">The lease does not exist, or the caller is not an admin.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The lease may have ended. It is safe to call again.</exception>
    Task RevokeLeaseAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>Returns the user that this client's credentials identify. Any user may call it.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The user, or null if the cluster has no users or the client belongs to an embedded member.</returns>
    /// <exception cref="OrdoRejectedException">The credentials are not valid.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<UserInfo?> GetCurrentUserAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads the settings that are stored in the cluster. Any user may call it.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The current settings. The read is linearizable, so it needs a quorum.</returns>
    /// <inheritdoc cref="GetCurrentUserAsync" path="/exception"/>
    Task<ClusterSettings> GetSettingsAsync(CancellationToken cancellationToken = default);

    /// <summary>Changes the settings that are stored in the cluster.</summary>
    /// <param name="update">What to change. The settings apply to all members, and are included in backups.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The changed settings.</returns>
    /// <exception cref="OrdoRejectedException">The caller is not an admin, or the update is empty.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<ClusterSettings> UpdateSettingsAsync(
        ClusterSettingsUpdate update,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lists the users and their permissions.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>
    /// The users, ordered by name. If the list is empty, access control is off and every client has all permissions.
    /// </returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    IAsyncEnumerable<UserInfo> ListUsersAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates a user. The call also succeeds if the user exists with the same settings.</summary>
    /// <remarks>
    /// The first user must have the admin permission with the empty prefix, which matches all names. Once a user
    /// exists, the cluster rejects every client that has no credentials, even the client that created the user.
    /// </remarks>
    /// <param name="name">1 to 200 letters, digits, '.', '_', ':' or '-'.</param>
    /// <param name="options">The token, permissions and quota.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The user.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The user exists with other settings, the first user is not an admin, or there are too many users.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<UserInfo> CreateUserAsync(string name, UserOptions options, CancellationToken cancellationToken = default);

    /// <summary>Reads a user.</summary>
    /// <param name="name">The name of the user.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The user, or null if it does not exist.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<UserInfo?> GetUserAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Changes the tokens, the identities, the permissions or the quota of a user.</summary>
    /// <remarks>After an unknown outcome, keep a new token, because it may now be the only valid one.</remarks>
    /// <param name="name">The name of the user.</param>
    /// <param name="update">What to change.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The changed user.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The user does not exist, or no admin would be left.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<UserInfo> UpdateUserAsync(string name, UserUpdate update, CancellationToken cancellationToken = default);

    /// <summary>Deletes a user. Its token and certificates stop working, but its data remains.</summary>
    /// <param name="name">The name of the user.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the user did not exist.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The user is the last admin.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> DeleteUserAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Reads the memory and disk budgets, and what uses them.</summary>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The budgets, and their usage by kind of data and by user.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<QuotaInfo> GetQuotasAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Adds a running member to the cluster.</summary>
    /// <remarks>
    /// A follower forwards the request to the leader, except for its own removal. In that case, a remote client tries
    /// another member.
    /// </remarks>
    /// <param name="peerAddress">The <c>host:port</c> of the new member's peer port.</param>
    /// <param name="learner">
    /// True to keep the member a learner, or false to make it a voter once it has caught up.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>The ID of the new member. It may still be catching up.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The change is not possible in the current configuration. The code is <see cref="OrdoErrorCode.NotFound"/> if no
    /// member answers at the address to add.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">
    /// Nothing was changed, for example because there is no leader.
    /// </exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// The change may have taken effect. Check <see cref="IOrdoClient.GetClusterAsync"/> before you repeat it.
    /// </exception>
    Task<int> AddMemberAsync(string peerAddress, bool learner = false, CancellationToken cancellationToken = default);

    /// <summary>Makes a learner a voter, once it has caught up.</summary>
    /// <param name="id">The ID of the learner.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    Task PromoteMemberAsync(int id, CancellationToken cancellationToken = default);

    /// <summary>Removes a member permanently.</summary>
    /// <param name="id">The ID of the member.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    Task RemoveMemberAsync(int id, CancellationToken cancellationToken = default);

    /// <summary>Lets a member that has lost its disk rejoin with an empty data directory.</summary>
    /// <param name="id">The ID of the member.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the cluster accepts the new data directory.</returns>
    /// <inheritdoc cref="AddMemberAsync" path="/remarks|/exception"/>
    Task ReplaceMemberAsync(int id, CancellationToken cancellationToken = default);

    /// <summary>Makes another member the leader, for example before the current leader is stopped.</summary>
    /// <param name="memberId">The ID of the new leader, or null to let the current leader choose.</param>
    /// <param name="cancellationToken">Ends the wait. The transfer may still happen.</param>
    /// <returns>The ID of the new leader.</returns>
    /// <exception cref="ArgumentException">The ID is not positive.</exception>
    /// <exception cref="OrdoRejectedException">The member does not exist, or did not take over in time.</exception>
    /// <exception cref="OrdoUnavailableException">No leader was found. The etcd backend never has one.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// Use <see cref="IOrdoClient.GetClusterAsync"/> to see which member leads.
    /// </exception>
    Task<int> TransferLeaderAsync(int? memberId = null, CancellationToken cancellationToken = default);

    /// <summary>Writes a backup of the whole cluster, as a tar archive that <c>ordo restore</c> reads.</summary>
    /// <remarks>
    /// The backup is a consistent snapshot of the cluster at one moment. A member sends at most 25 MB/s, and the
    /// client's timeout applies to each chunk instead of the whole call. If the call fails, discard what was written.
    /// The member ends a backup whose destination accepts less than 30 MB in five minutes.
    /// </remarks>
    /// <param name="destination">Receives the backup. It is neither flushed nor closed.</param>
    /// <param name="progress">Receives the number of bytes written so far, after each chunk.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The size of the backup in bytes.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the permission.</exception>
    /// <exception cref="OrdoUnavailableException">
    /// No member responded in time, or the transfer was interrupted.
    /// </exception>
    Task<long> BackupAsync(
        Stream destination,
        IProgress<long>? progress = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reports that you have stored a backup, which keeps the alert on old backups from firing.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>A task that completes when a member has recorded the time in its metrics.</returns>
    /// <exception cref="OrdoRejectedException">The caller lacks the backup permission.</exception>
    /// <exception cref="OrdoUnavailableException">No member responded in time.</exception>
    Task ConfirmBackupAsync(CancellationToken cancellationToken = default);

    /// <summary>Plans how sequences continue after the numbers that are in use, and changes nothing.</summary>
    /// <remarks>
    /// Apply the plan to resume sequences after a restore. It also raises sequences that are not suspended. No counter
    /// moves back. Stop issuing numbers before you read the numbers in use, and until the plan is applied.
    /// </remarks>
    /// <param name="numbers">
    /// The numbers in use, in any order. They are read once, and only the highest of each period and series is kept.
    /// If that one is missing, the sequence can issue duplicates.
    /// </param>
    /// <param name="options">What to do with omitted and missing sequences.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The plan, which lists the numbers and sequences that the cluster would reject.</returns>
    /// <exception cref="ArgumentException">An option or the name of a sequence is invalid.</exception>
    /// <exception cref="OrdoRejectedException">
    /// There are no numbers although a suspended sequence has issued some, more than 100,000 sequences are missing, the
    /// export of the restore is not among <see cref="ResumeOptions.Voids"/>, or the caller may not use
    /// <see cref="ResumeOptions.All"/>.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member responded in time.</exception>
    Task<ResumePlan> PlanResumeAsync(
        IAsyncEnumerable<UsedNumber> numbers,
        ResumeOptions options,
        CancellationToken cancellationToken = default
    );
}
