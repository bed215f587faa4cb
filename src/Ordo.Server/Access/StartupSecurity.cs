using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Checks at startup that the ports are protected, and creates the first admin of a new cluster.</summary>
internal static partial class StartupSecurity
{
    private static readonly TimeSpan FirstAdminProposalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstAdminRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Logs a warning if the member is unprotected on a non-loopback address. A member is unprotected if it has no
    /// mutual TLS, or if it bootstraps a cluster without an admin token.
    /// </summary>
    /// <exception cref="ServerStartException">
    /// An unprotected standalone member would bootstrap a cluster, and the operator has not accepted the risk with
    /// <c>--insecure</c>.
    /// </exception>
    public static void RejectOrWarnIfInsecurelyExposed(
        MemberHost host,
        OrdoMemberOptions options,
        IPAddress address,
        ILogger log
    )
    {
        var isBootstrapping = host.IsNewDirectory && options.Bootstrap;
        if (
            IPAddress.IsLoopback(address)
            || (options.Certificate is { HasCa: true } && (!isBootstrapping || options.FirstAdminToken.Length > 0))
        )
        {
            return;
        }

        var warning =
            $"Member {options.MemberId} is not secured on {address}. Anyone who can reach its ports can change all "
            + "data, read the traffic, or impersonate a member.";
        // An embedded member allows bootstrapping by default and has no option to skip this security check. It
        // therefore logs the warning and still starts.
        if (isBootstrapping && !options.AllowsInsecureBootstrap && !options.IsEmbedded)
        {
            throw new ServerStartException(
                $"{warning} To secure the new cluster, set {SettingKeys.TlsCertificate}, "
                    + $"{SettingKeys.TlsKey}, {SettingKeys.TlsCa} and {SettingKeys.AdminToken} (see "
                    + "docs/guides/security.md). To create the cluster without security, start this member with "
                    + "--insecure."
            );
        }

        LogInsecureListener(log, warning);
    }

    /// <summary>Proposes the first admin of a new cluster, and retries until it exists or the member stops.</summary>
    /// <remarks>Every member proposes this command. Only the first one to be applied has an effect.</remarks>
    public static async Task ProposeFirstAdminAsync(MemberHost host, string token)
    {
        var admin = Authenticator.CreateFirstAdmin(token);
        var command = new SetAccessCommand(admin.Name, admin.TokenHash, admin.Rules, OnlyIfNoUsers: true);
        await Task.WhenAny(host.StartupFinishedTask, host.StopReasonTask);
        while (
            !host.FirstAdminCreatedTask.IsCompleted
            && !host.StopReasonTask.IsCompleted
            && (await host.SubmitAsync(Principal.System, command, session: null, FirstAdminProposalTimeout)).Failure
                is not null
        )
        {
            await Task.WhenAny(host.StopReasonTask, Task.Delay(FirstAdminRetryDelay, host.Clock));
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning, Message = "{Warning} See docs/guides/security.md.")]
    private static partial void LogInsecureListener(ILogger log, string warning);
}
