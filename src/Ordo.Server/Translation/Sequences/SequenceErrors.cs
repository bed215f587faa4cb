using Ordo.Primitives;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for sequences.</summary>
internal static class SequenceErrors
{
    private const string ResumeAdvice =
        "Use another name. To continue it instead, first give its highest ID in use to 'ordo seq resume --used FILE'.";

    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command? command, string name) =>
        result.Status switch
        {
            CommandStatus.SequenceNotFound when result.Payload is DeletedSequence deleted => NotFoundAfterDeletion(
                name,
                (command, deleted.NextId) switch
                {
                    (DeleteSequenceCommand, _) => DescribePurge(name),

                    // The result does not say whether a resume could confirm the last ID after a restore.
                    (_, null) => $"{ShellCommand.Mention($"ordo seq get {name}")} says whether it can continue.",
                    (_, var nextId) => DescribeContinuation(name, nextId),
                }
            ),
            CommandStatus.SequenceNotFound when RaisesCounter(command) => new(
                OrdoErrorCode.SequenceNotFound,
                $"There is no sequence '{name}'. Check the name, or first create the sequence with 'ordo seq create'."
            ),
            CommandStatus.SequenceNotFound when command is NextIdsCommand { CreateIfMissing: true } => new(
                OrdoErrorCode.SequenceNotFound,
                $"There is no sequence '{name}', and this cluster does not create sequences automatically. Check the "
                    + "name, or create the sequence with 'ordo seq create'."
            ),
            CommandStatus.SequenceNotFound => SequenceNotFound(name),
            CommandStatus.SequenceDeleted => new(
                OrdoErrorCode.SequenceDeleted,
                $"The sequence '{name}' was deleted. "
                    + DescribeContinuation(name, result.GetPayload<DeletedSequence>().NextId)
            ),
            CommandStatus.DeletedSequenceMustBeNamed => new(
                OrdoErrorCode.SequenceDeleted,
                $"The sequence '{name}' was deleted, and a restore may have lost its last IDs. {ResumeAdvice}"
            ),
            CommandStatus.SequenceUsedMeanwhile => new(
                OrdoErrorCode.Rejected,
                $"The sequence '{name}' was not deleted, because it has been used or created since it was listed."
            ),
            CommandStatus.KeysArePermanent => new(
                OrdoErrorCode.Rejected,
                $"The keys of '{name}' cannot expire, because a retry would give a document a second number. To "
                    + "delete closed periods with their keys, run "
                    + ShellCommand.Mention($"ordo seq trim {name} --through PERIOD")
                    + "."
            ),
            CommandStatus.SequenceExhausted => new(OrdoErrorCode.Exhausted, DescribeExhaustion(command, name)),

            // Advancing and resuming.
            CommandStatus.SequenceSuspended => Suspended(result.GetPayload<SuspendedSequence>(), name),
            CommandStatus.SequenceMustBeNamed => new(
                OrdoErrorCode.SequenceSuspended,
                $"'{name}' cannot resume, because the numbers in use do not mention it. The backup was taken while "
                    + "this name was still suspended after an earlier restore, so even numbers from before the backup "
                    + "may be missing. Send its highest numbers in use. If it has never issued a number, state that "
                    + $"instead (in the CLI, add the row '{name},none' to the file)."
            ),
            CommandStatus.SkipRequired => new(
                OrdoErrorCode.SequenceSuspended,
                $"'{name}' cannot resume, because the numbers in use do not mention it, and it may have issued IDs "
                    + "after the backup. Send its highest ID in use, or specify how many IDs to skip (--skip N in the "
                    + "CLI). Skip at least as many IDs as it can have issued since the backup."
            ),
            CommandStatus.SkipTooLate => new(
                OrdoErrorCode.Rejected,
                $"Nothing was skipped, because '{name}' has already resumed, and skipped fewer IDs then than this "
                    + "request specifies. A sequence skips IDs only once. To raise it now, add its highest ID to the "
                    + $"numbers in use, or run {ShellCommand.Mention($"ordo seq advance {name} --after ID")}."
            ),
            CommandStatus.SequenceAlreadyUsed => new(
                OrdoErrorCode.SequenceSuspended,
                $"'{name}' cannot resume. The request states that it has no numbers in use, but its counter shows "
                    + "that it has issued some. Send its highest numbers in use (in the CLI, put them in place of the "
                    + $"row '{name},none')."
            ),
            CommandStatus.SequencesStillSuspended => new(
                OrdoErrorCode.SequenceSuspended,
                "New names cannot resume, because some existing sequences are still suspended. Find them with "
                    + "'ordo seq list', resume them with 'ordo seq resume --used FILE', and then repeat this request."
            ),
            CommandStatus.InvalidNumber => InvalidNumber(result.GetPayload<UnrecognizedNumber>(), name),
            CommandStatus.NumberTooFarAhead => NumberTooFarAhead(result.GetPayload<DistantNumber>(), name),
            _ => null,
        };

    public static OperationError SequenceNotFound(string name) =>
        new(OrdoErrorCode.SequenceNotFound, $"There is no sequence '{name}'.");

    /// <summary>Returns the error for a sequence that does not exist, which says whether it was deleted.</summary>
    public static OperationError SequenceNotFound(string name, IStateView state) =>
        state.Sequences.FindDeleted(name) switch
        {
            null => SequenceNotFound(name),
            { MustBeNamed: true } => NotFoundAfterDeletion(name, ResumeAdvice),
            { NextId: var nextId } => NotFoundAfterDeletion(name, DescribeContinuation(name, nextId)),
        };

    public static OperationError Exhausted(in SequenceState sequence) =>
        new(
            OrdoErrorCode.Exhausted,
            $"The sequence '{sequence.Name}' is exhausted, because {sequence.LastId} was its last possible ID. Use "
                + "another sequence."
        );

    public static OperationError KeyNotFound(string name, string key) =>
        new(
            OrdoErrorCode.NotFound,
            $"The sequence '{name}' holds no key '{key}'. This idempotency key has expired or was never used."
        );

    public static OperationError ExportMissing(string id) =>
        new(
            OrdoErrorCode.SequenceSuspended,
            $"The restore exported newer numbers to a file with the ID {id}, and nothing can resume without it. Pass "
                + "the file that 'ordo restore --export-newer' wrote to 'ordo seq resume --voids'."
        );

    public static bool RaisesCounter(Command? command) => command is AdvanceSequenceCommand or ResumeSequenceCommand;

    private static string DescribeExhaustion(Command? command, string name) =>
        command switch
        {
            NextIdsCommand next =>
                $"The sequence '{name}' cannot issue {FormatIdCount(next.Count)} without exceeding {long.MaxValue}. "
                    + (next.Count == 1 ? "Use another sequence." : "Request fewer IDs, or use another sequence."),
            ResumeSequenceCommand { Evidence: ResumeEvidence.Omitted(var skip) } =>
                $"Skipping {skip:N0} IDs of '{name}' would exceed {long.MaxValue}. Skip fewer, or add its highest ID "
                    + "to the numbers in use.",
            _ when RaisesCounter(command) =>
                $"The next ID of '{name}' would exceed {long.MaxValue}. Check the numbers in the request.",
            _ => $"'{name}' cannot issue that many numbers for this document date. The last number would exceed the "
                + "largest possible ID.",
        };

    private static OperationError NotFoundAfterDeletion(string name, string advice) =>
        new(OrdoErrorCode.SequenceNotFound, $"There is no sequence '{name}', because it was deleted. {advice}");

    private static string DescribeContinuation(string name, long? nextId) =>
        nextId is null
            ? $"Use another name. {DescribePurge(name)}"
            : $"To continue it, create it with the start {nextId} and its original step.";

    private static string DescribePurge(string name) =>
        $"{ShellCommand.Mention($"ordo seq delete {name} --purge")} frees the name, but its numbers can then repeat.";

    private static OperationError Suspended(SuspendedSequence suspended, string name)
    {
        var action = suspended.Exists
            ? "An admin must run 'ordo seq resume --used FILE' with the numbers in use."
            : "The sequence does not exist, but it may have been created after that time. If it has numbers in use, an "
                + "admin must first run 'ordo seq create'. To resume all sequences and allow new ones, an admin must "
                + "run 'ordo seq resume --used FILE --all'.";
        return new(
            OrdoErrorCode.SequenceSuspended,
            $"'{name}' is suspended, because the cluster was restored and does not know which numbers were issued "
                + $"after {UnixTime.ToUtc(suspended.BackupTimeMs):yyyy-MM-dd HH:mm:ss} UTC. {action}"
        );
    }

    private static OperationError InvalidNumber(UnrecognizedNumber number, string name)
    {
        var action =
            number.Format.Length == 0
                ? "The sequence has no format, so use an ID such as 41."
                : $"Write the whole number in the format of its period. The newest format is {number.Format}.";
        return new(
            OrdoErrorCode.FormatMismatch,
            $"{ClientInputText.QuoteAndTruncate(number.Number)} is not a number of '{name}'. {action}"
        );
    }

    private static OperationError NumberTooFarAhead(DistantNumber number, string name) =>
        new(
            OrdoErrorCode.FormatMismatch,
            $"{number.Number} is more than {RegisterRules.MaxNumbersPerRange:N0} numbers ahead of the counter of "
                + $"'{name}', so it is probably mistyped. If it is correct, raise the counter in steps. Run "
                + ShellCommand.Mention($"ordo seq advance {name} --after {number.HighestAllowedNumber}")
                + ", and then repeat this request."
        );

    private static string FormatIdCount(long count) => count == 1 ? "1 ID" : $"{count} IDs";
}
