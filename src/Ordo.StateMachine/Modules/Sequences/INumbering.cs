using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The counters of a sequence whose numbers another module issues.</summary>
internal interface INumbering
{
    /// <summary>The newest format of the numbers.</summary>
    string FormatPattern { get; }

    /// <summary>The last ID that is reported for the sequence, or null if there is no counter yet.</summary>
    long? LastId { get; }

    /// <summary>The formatted number that belongs to <see cref="LastId"/>, or null if there is none.</summary>
    string? LastNumber { get; }

    bool HasIssuedNumbers { get; }

    /// <summary>Returns the closed periods whose counters an advance or a resume to these numbers raises.</summary>
    IReadOnlyList<string> FindClosedPeriodsToRaise(IReadOnlyList<string> numbers);

    /// <inheritdoc cref="ISequencesView.PreviewAdvance"/>
    CommandResult PreviewAdvance(string afterNumber);

    /// <summary>Raises a counter past a number, and records the passed numbers as skipped.</summary>
    CommandResult Advance(string afterNumber, string reason, CommandContext context);

    /// <summary>Raises the counters past numbers that are in use.</summary>
    /// <param name="backupTimeMs">The time of the restored backup, or null if the sequence is not suspended.</param>
    CommandResult RecordUsedNumbers(IReadOnlyList<string> numbers, long? backupTimeMs, CommandContext context);

    /// <summary>Runs the checks of <see cref="RecordUsedNumbers"/>, and adds the results to a preview.</summary>
    void PreviewUsedNumbers(IReadOnlyList<string> numbers, IEnumerable<string> earlierSeries, ResumePreview preview);

    /// <summary>Finds the numbers of an idempotency key. Returns false if the key is unknown or trimmed.</summary>
    bool TryGetIdempotencyKeyInfo(string key, out IdempotencyKeyInfo info);

    /// <summary>
    /// Deletes the counters. Returns false, and changes nothing, if there are entries that must be kept. A purge may
    /// delete the entries of closed periods.
    /// </summary>
    bool TryDelete(bool isPurge);
}
