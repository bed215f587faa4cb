using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server.Admission;

/// <summary>Keeps the client ports and the peer port apart, so that clients cannot lock out other members.</summary>
internal sealed class PortAdmission(
    AdmissionControl control,
    ConnectionLimits limits,
    OrdoMemberOptions options,
    ILogger log
)
{
    /// <summary>Admits the connections to the API port and the ZooKeeper port together.</summary>
    public ConnectionAdmission Clients { get; } =
        new(control.Scheduler, options.EffectiveMemoryBytes, log, options.Clock)
        {
            GetLimit = limits.GetClientLimit,
            FindUserFlow = caller => control.GetFlow(caller) is var flow && flow != control.Anonymous ? flow : null,
        };

    public ConnectionAdmission Peers { get; } =
        new(control.Scheduler, options.EffectiveMemoryBytes, log, options.Clock) { GetLimit = limits.GetPeerLimit };
}
