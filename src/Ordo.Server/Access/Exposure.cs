using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>
/// A member that listens on a network: what keeps strangers out, and the first admin of a new cluster.
/// </summary>
internal static partial class Exposure
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Warns of a member that strangers can use; a new cluster does not begin like that, unless it is told to.
    /// </summary>
    /// <exception cref="ServerStartException">It would be a new cluster.</exception>
    public static void Judge(MemberHost host, OrdoMemberOptions options, IPAddress address, ILogger log)
    {
        var forms = host.IsNew && options.Bootstrap;
        if (
            IPAddress.IsLoopback(address)
            || (options.Certificate is { HasAuthority: true } && (!forms || options.FirstAdmin.Length > 0))
        )
        {
            return;
        }

        var exposed =
            $"Member {options.Member} listens at {address}, where whoever reaches its ports can change everything, read what is sent, or pose as a member.";
        if (forms && !options.Insecure && options.SettingPrefix == "--") // A program asks for a new cluster each time, and is warned only.
        {
            throw new ServerStartException(
                $"{exposed} Set {Settings.TlsCertificate.Key}, {Settings.TlsKey.Key}, {Settings.TlsAuthority.Key} and {Settings.FirstAdmin.Key} for a new cluster (docs/SECURITY.md), or start it with --insecure."
            );
        }

        LogExposed(log, exposed);
    }

    /// <summary>
    /// Orders the first admin of a new cluster; each member asks for the same, and the first one counts.
    /// </summary>
    public static async Task OrderFirstAdminAsync(MemberHost host, string token)
    {
        var first = AccessGate.FirstAdmin(token);
        var command = new SetAccessCommand(first.Name, first.Digest, first.Rules, OnlyFirst: true);
        await Task.WhenAny(host.Running, host.Ended);
        while (
            !host.FirstAdminCreated.IsCompleted
            && !host.Ended.IsCompleted
            && (await host.SubmitAsync(Principal.System, command, session: null, Patience)).Failure is not null
        )
        {
            await Task.WhenAny(host.Ended, Task.Delay(RetryAfter));
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning, Message = "{What} See docs/SECURITY.md.")]
    private static partial void LogExposed(ILogger log, string what);
}
