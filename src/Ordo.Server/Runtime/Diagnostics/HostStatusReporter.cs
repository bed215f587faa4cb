using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Server.Runtime;

/// <summary>Reports the free disk space, the last backup and the expiry of the certificate to a member.</summary>
/// <remarks>This runs outside the event loop, because a query of the file system can block.</remarks>
internal static class HostStatusReporter
{
    /// <summary>
    /// This is short, because the member rejects messages for as long as it knows of too little space.
    /// </summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Keeps reporting in the background until the member has stopped.</summary>
    public static void Start(MemberHost host, OrdoMemberOptions options)
    {
        var disk = new DiskMetrics(options.DataDirectory);
        disk.RegisterInstruments(host.Metrics.Meter);
        _ = ReportUntilStoppedAsync(host, disk, options);
    }

    private static async Task ReportUntilStoppedAsync(MemberHost host, DiskMetrics disk, OrdoMemberOptions options)
    {
        while (await Task.WhenAny(host.StopReasonTask, Task.Delay(Interval, host.Clock)) != host.StopReasonTask)
        {
            var backupAt = uint.CreateSaturating(host.Metrics.BackupConfirmedAt);
            var expiresAt = options.CertificateExpiresAt?.ToUnixTimeSeconds() ?? 0;
            host.ReportStatus(new HostStatus(disk.GetFreeBytes(), backupAt, uint.CreateSaturating(expiresAt)));
        }
    }
}
