using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Checks at startup that the ports are protected.</summary>
internal static partial class StartupSecurity
{
    private static readonly TimeSpan UserCheckTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan UserCheckRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Returns what the settings of a member lack in order to serve other machines safely.</summary>
    /// <remarks>
    /// <see cref="ExposureRule"/> keeps such a member from creating or joining a cluster. The member still starts, so
    /// that an upgrade stops no cluster.
    /// </remarks>
    public static MemberExposure GetExposure(OrdoMemberOptions options)
    {
        if (options.AllowsInsecureInitialization)
        {
            return MemberExposure.None;
        }

        if (!options.AllowsInsecureEtcd && options.EtcdOptions.Servers.Any(EtcdOptions.IsRemoteWithoutTls))
        {
            return MemberExposure.NeedsEtcdTls;
        }

        var hasTls = options.TlsFiles.CaPath.Length > 0;
        var isSecured = hasTls && options.FirstAdminToken.Length > 0;
        if (isSecured || !IsReachableFromOtherMachines(options))
        {
            return MemberExposure.None;
        }

        return hasTls ? MemberExposure.NeedsUsers : MemberExposure.NeedsTls;
    }

    /// <summary>Returns why the configured members must not form a new cluster, or null if they may.</summary>
    /// <param name="options">The member list, and the settings that all members share.</param>
    /// <param name="hasUsers">Whether the new cluster starts with users from a backup.</param>
    public static string? FindRefusalOfNewCluster(OrdoMemberOptions options, bool hasUsers) =>
        options
            .Members.Select(member =>
                ExposureRule.FindRefusal(member.Id, GetExposure(options with { MemberId = member.Id }), hasUsers)
            )
            .FirstOrDefault(refusal => refusal is not null);

    /// <summary>
    /// Logs a warning if the member is unprotected on a non-loopback address. A member is unprotected if it has no
    /// mutual TLS, or if it could be initialized without an admin token. A cluster without users is reported later.
    /// </summary>
    public static void WarnIfInsecurelyExposed(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILogger log
    )
    {
        var mayBeInitialized = host.ClusterId == Guid.Empty && options.Exposure == MemberExposure.None;
        if (!IsProtected(options, address, needsAdminToken: mayBeInitialized))
        {
            LogInsecureListener(log, DescribeExposure(options, address));
            return;
        }

        _ = WarnIfClusterHasNoUsersAsync(host, options, address, log);
    }

    /// <summary>Logs a warning once a quorum confirms that the cluster has no users, unless that is harmless.</summary>
    public static async Task WarnIfClusterHasNoUsersAsync(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILogger log
    )
    {
        // An operator who has set an admin token expects an admin, but only an initialization creates one.
        if (IPAddress.IsLoopback(address) && options.FirstAdminToken.Length == 0)
        {
            return;
        }

        if (await ReadUsersAsync(host) is [])
        {
            LogNoUsers(log, options.MemberId, address);
        }
    }

    /// <summary>Logs a warning if no cluster admin has the configured admin token as its current token.</summary>
    public static async Task WarnIfAdminTokenDiffersAsync(MemberHost host, OrdoMemberOptions options, ILogger log)
    {
        var hash = Convert.FromHexString(AdminTokenSetting.GetHash(options.FirstAdminToken));
        if (
            hash.Length > 0
            && await ReadUsersAsync(host) is { Count: > 0 } users
            && !users.Any(user => user.IsClusterAdmin && user.TokenHash.Span.SequenceEqual(hash))
        )
        {
            LogAdminTokenDiffers(log);
        }
    }

    /// <summary>Returns the users once a quorum has confirmed them, or null if the member stops first.</summary>
    private static async Task<IReadOnlyList<AccessUser>?> ReadUsersAsync(MemberHost host)
    {
        await Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask);
        while (!host.StopReasonTask.IsCompleted)
        {
            // The local state is not enough, because a joining or lagging member may not have received the users yet.
            var users = await host.ReadAsync(state => state.AccessControl.Users, local: false, UserCheckTimeout);
            if (users.Failure is null)
            {
                return users.Value;
            }

            await Task.WhenAny(host.StopReasonTask, Task.Delay(UserCheckRetryDelay, host.Clock));
        }

        return null;
    }

    private static bool IsReachableFromOtherMachines(OrdoMemberOptions options)
    {
        try
        {
            return options.SelfMemberEntry.GetOpenPorts().Any()
                && !IPAddress.IsLoopback(KestrelSetup.ResolveListenAddress(options));
        }
        catch (ServerStartException)
        {
            return true; // A name that cannot be resolved here may be resolved on the member's own machine.
        }
    }

    private static bool IsProtected(OrdoMemberOptions options, IPAddress address, bool needsAdminToken) =>
        IPAddress.IsLoopback(address)
        || (options.Certificate is { HasCa: true } && (!needsAdminToken || options.FirstAdminToken.Length > 0));

    private static string DescribeExposure(OrdoMemberOptions options, IPAddress address) =>
        $"Member {options.MemberId} is not secured on {address}. Anyone who can reach its ports can change all "
        + "data, read the traffic, or impersonate a member.";

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "{Warning} To secure it, set tls:certificate, tls:key, tls:ca and access:adminToken."
    )]
    private static partial void LogInsecureListener(ILogger log, string warning);

    [LoggerMessage(
        EventId = 32,
        Level = LogLevel.Warning,
        Message = "Member {MemberId} listens on {Address}, but its cluster has no users. Members that lack the setting "
            + "access:adminToken accept anyone. To create an admin, run: ordo user create root --admin ''"
    )]
    private static partial void LogNoUsers(ILogger log, int memberId, IPAddress address);

    [LoggerMessage(
        EventId = 33,
        Level = LogLevel.Warning,
        Message = "The setting access:adminToken differs from the admin's stored token. It does not change that token, "
            + "which it sets only when a cluster is initialized. To replace the token, run 'ordo user update admin "
            + "--new-token'. Then remove the setting, or set it to sha256: and the hash of the new token."
    )]
    private static partial void LogAdminTokenDiffers(ILogger log);
}
