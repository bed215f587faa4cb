using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// Formats the error for a rejected restore option such as <c>--above</c>. These options specify where a restored
/// sequence continues.
/// </summary>
internal static class RestoreFenceReleaseError
{
    public static string Format(ReleaseFenceCommand release, CommandResult result) =>
        result switch
        {
            { Status: CommandStatus.SequenceNotFound } =>
                $"The backup has no sequence '{release.SequenceName}'. Run the restore again without the options "
                    + "that name this sequence. Then start the cluster, recreate the sequence with 'ordo seq "
                    + "create', and pass its last number to 'ordo seq release --above'.",
            { Status: CommandStatus.LastNumberRequired } =>
                $"The last number of '{release.SequenceName}' is unknown. The backup was taken while an earlier "
                    + "restore still blocked this sequence. Run the restore again with --above "
                    + $"{release.SequenceName}=NUMBER, or use --never-used {release.SequenceName} if the "
                    + "sequence never issued a number.",
            { Status: CommandStatus.SequenceAlreadyUsed } =>
                $"The backup shows that '{release.SequenceName}' has issued numbers, so it cannot be treated as "
                    + "never used. Run the restore again, and replace --never-used with --above "
                    + $"{release.SequenceName}=NUMBER, where NUMBER is the last issued number.",
            { Status: CommandStatus.RegisterNotFound } => $"'{release.SequenceName}' has no format in the backup. "
                + "Run the restore again, and pass its last ID to --above as a plain integer. Omit "
                + "--allow-new-periods for this sequence.",
            { Status: CommandStatus.FormattedNumberRequired } =>
                $"A number in --above does not match the format that '{release.SequenceName}' has in the "
                    + "backup. Run the restore again with the number in its full format, such as INV-2026-00017. If "
                    + "the format changed after the backup, see docs/guides/runbooks/back-up-and-restore.md.",
            { Payload: ExceededQuota { Resource: QuotaResource.Registers } } =>
                $"The restore cannot record the numbers that '{release.SequenceName}' issued after the backup, "
                    + "because they would exceed the register quota. Run the restore again without this sequence's "
                    + "--above value. You can unblock the sequence later with 'ordo seq release --above'.",
            { Status: CommandStatus.QuotaExceeded } =>
                $"Adding the sequence '{release.SequenceName}' would exceed the cluster's quota. Run the restore "
                    + "again without the options that name this sequence. Then start the cluster, remove an unused "
                    + "sequence with 'ordo seq rm', and pass the omitted options to 'ordo seq release'.",
            _ => (release.SequenceName.Length == 0 ? "A sequence" : $"'{release.SequenceName}'")
                + $" would exceed {long.MaxValue}, the largest possible ID. Run the restore again with a smaller "
                + "number for --above or --advance.",
        };
}
