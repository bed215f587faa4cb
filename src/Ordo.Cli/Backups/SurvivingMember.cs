using Ordo.CommandLine;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Cli.Backups;

/// <summary>Decides whether <c>ordo cluster recover</c> may use the state in a member's directory.</summary>
/// <remarks>
/// No directory can prove that it is current. The others may have continued without the member, and a killed member on
/// etcd has no record at all of its last second. The operator must therefore always accept a loss.
/// </remarks>
internal static class SurvivingMember
{
    /// <exception cref="CommandException">An option is missing. The message says what would be lost.</exception>
    public static RestoreSource Read(
        string path,
        SnapshotImport target,
        bool acceptsDataLoss,
        bool dropsAllUsers,
        bool hasAdminToken
    )
    {
        using var progress = new BackupProgress("copying", CancellationToken.None);
        var (cluster, state, droppedCount) = MemberRecovery.Read(
            new PosixDisk(path),
            path,
            target,
            onProgress: progress.Report
        );
        if (droppedCount > 0)
        {
            StandardError.WriteLine(
                $"The recovery leaves out the end of the member's log ({droppedCount:N0} "
                    + $"{(droppedCount == 1 ? "entry" : "entries")}), because the member does not know whether it was "
                    + "committed. A retry with an idempotency key from there gets a new number."
            );
        }

        var users = state.AccessControl.Users;

        // The initial state may have a first admin who was deleted long ago. On etcd, even the state of a member that
        // was up to date can predate the first user, because it is only a snapshot.
        var needsNewAdmin = IsInitial(state) || (cluster.LogBackendName == "etcd" && users.Count == 0);
        if (needsNewAdmin && !dropsAllUsers)
        {
            throw Refuse(
                "The cluster may have had users that this directory does not know. To continue with a new admin, add "
                    + "--accept-data-loss and --drop-all-users."
            );
        }

        if (!acceptsDataLoss)
        {
            var access = (dropsAllUsers, users.Count) switch
            {
                (true, _) => "A new admin will replace all users.",
                (_, 0) => RestoreReport.DescribeAccessWithoutUsers(hasAdminToken),
                _ => "Unless you drop them, these users return with their credentials, even if they were revoked "
                    + $"later: {string.Join("; ", RestoreReport.ListCredentials(users))}.",
            };
            throw Refuse($"{access} If no other member or backup is newer, add --accept-data-loss.");
        }

        progress.VerifyHistory(state);
        return new RestoreSource(cluster.ClusterId, state, Backup: null);

        CommandException Refuse(string advice) => new($"Nothing was restored: {DescribeLoss(path, state)} {advice}");
    }

    private static bool IsInitial(OrdoState state) => state.ClusterTimeMs == 0;

    private static string DescribeLoss(string path, OrdoState state)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(state.ClusterTimeMs);
        return IsInitial(state)
            ? $"'{path}' lacks every change since the cluster was initialized."
            : $"'{path}' has the state of {time:yyyy-MM-dd HH:mm:ss} UTC (cluster time, position {state.Position}). "
                + "It lacks all later changes, including issued numbers, messages and changes to users.";
    }
}
