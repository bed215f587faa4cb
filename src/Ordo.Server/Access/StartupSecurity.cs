using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>
/// A member that listens on a network: what keeps strangers out, and the first admin of a new cluster.
/// </summary>
internal static partial class StartupSecurity
{
    private static readonly TimeSpan FirstAdminProposalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstAdminRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Warns of a member that strangers can use; a new cluster does not begin like that, unless it is told to.
    /// </summary>
    /// <exception cref="ServerStartException">It would be a new cluster.</exception>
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
            $"Member {options.MemberId} listens at {address}, where whoever reaches its ports can change everything, read what is sent, or pose as a member.";
        if (isBootstrapping && !options.AllowsInsecureBootstrap && options.SettingNamePrefixInMessages == "--") // A program asks for a new cluster each time, and is warned only.
        {
            throw new ServerStartException(
                $"{warning} Set {SettingKeys.TlsCertificate}, {SettingKeys.TlsKey}, {SettingKeys.TlsCa} and {SettingKeys.AdminToken} for a new cluster (docs/SECURITY.md), or start it with --insecure."
            );
        }

        LogInsecureListener(log, warning);
    }

    /// <summary>
    /// Orders the first admin of a new cluster; each member asks for the same, and the first one counts.
    /// </summary>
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
            await Task.WhenAny(host.StopReasonTask, Task.Delay(FirstAdminRetryDelay));
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning, Message = "{Warning} See docs/SECURITY.md.")]
    private static partial void LogInsecureListener(ILogger log, string warning);
}
