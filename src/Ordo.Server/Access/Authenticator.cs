using System.Net;
using System.Security.Cryptography;
using System.Text;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Provides a member's user list, against which each <see cref="Caller"/> is authenticated.</summary>
/// <param name="firstAdminToken">The token of the first admin of a new cluster, or empty.</param>
/// <param name="deadline">How long a request may wait for the member to load its user list.</param>
internal sealed class Authenticator(
    MemberHost host,
    string firstAdminToken,
    TimeSpan deadline,
    AuthenticationThrottle throttle,
    JwtVerifier jwts
)
{
    private readonly IReadOnlyList<AccessUser> _placeholderUsers =
        firstAdminToken.Length == 0 ? [] : [AccessUser.CreateFirstAdmin(AdminTokenSetting.GetHash(firstAdminToken))];

    /// <summary>Each read gets half of the deadline, because a caller can have to wait for two reads.</summary>
    private readonly SharedRead<ReadOutcome<bool>> _sharedRead = new(() =>
        host.ReadAsync(_ => true, local: false, deadline / 2)
    );

    /// <summary>Whether a quorum has confirmed this member's state since the process started.</summary>
    private volatile bool _hasCaughtUp;

    /// <summary>
    /// The users in this member's copy of the replicated state. If the list is empty, access control is disabled.
    /// </summary>
    /// <remarks>
    /// While the member knows no users, the list holds a placeholder with the configured admin token and the ID 0. A
    /// member with that setting is therefore never open, even if it has no cluster or its cluster has no users.
    /// </remarks>
    public IReadOnlyList<AccessUser> Users => host.Users is { Count: > 0 } users ? users : _placeholderUsers;

    public TimeProvider Clock => host.Clock;

    public JwtVerifier Jwts => jwts;

    public bool BelongsToCluster => host.ClusterId != Guid.Empty;

    public static byte[] HashToken(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    /// <summary>Verifies a JSON Web Token. Its issuer may have been bound through another member just now.</summary>
    public async Task<OperationResult<VerifiedJwt>> VerifyJwtAsync(string token)
    {
        var result = await jwts.VerifyAsync(token, deadline);
        if (ReferenceEquals(result.Error, JwtVerifier.UnknownIssuerError))
        {
            return await CatchUpSharedAsync() is { } unavailable
                ? unavailable
                : await jwts.VerifyAsync(token, deadline);
        }

        return result;
    }

    /// <summary>Counts a failed authentication. Returns false if the address has exceeded its limit.</summary>
    public bool TryCountFailure(IPAddress? address) => throttle.TryCountFailureWithinLimit(address);

    /// <summary>Waits until this member has applied everything that was acknowledged before the call.</summary>
    /// <returns>Null on success, or the error if no quorum confirmed it in time.</returns>
    public async Task<OperationError?> CatchUpAsync(TimeSpan timeout) =>
        CompleteCatchUp(await host.ReadAsync(_ => true, local: false, timeout));

    /// <summary>
    /// Works like <see cref="CatchUpAsync"/>, but concurrent callers share one read. Clients with invalid credentials
    /// therefore cannot fill the queue of reads on a member that has reached a quorum since it started.
    /// </summary>
    public async Task<OperationError?> CatchUpSharedAsync() => CompleteCatchUp(await _sharedRead.ReadAsync());

    /// <summary>
    /// Waits until the member has loaded its user list after startup. Returns null on success, or an error if the list
    /// is not available in time.
    /// </summary>
    /// <param name="isLocalRead">
    /// Whether this member can answer the request from its local state, without a quorum.
    /// </param>
    public async ValueTask<OperationError?> WaitUntilUsersAreKnownAsync(bool isLocalRead)
    {
        if (!await CompletesBeforeDeadlineAsync(host.UsersRecoveredTask))
        {
            return OperationError.Unavailable("This member has not loaded the list of users yet. Retry in a moment.");
        }

        if (_hasCaughtUp || !host.MayHaveUsers)
        {
            return null;
        }

        if (isLocalRead)
        {
            // Continue even if no quorum answers, because operators need the cluster status most during an outage. The
            // request is then checked against the user list that the member loaded from its disk.
            await CatchUpAsync(host.ElectionTimeoutMax);
            return null;
        }

        return await CatchUpAsync(deadline);
    }

    private OperationError? CompleteCatchUp(ReadOutcome<bool> outcome)
    {
        if (outcome.Failure is { } failure)
        {
            return OperationError.From(failure);
        }

        _hasCaughtUp = true;
        return null;
    }

    private async ValueTask<bool> CompletesBeforeDeadlineAsync(Task task)
    {
        await task.WaitAsync(deadline, Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
