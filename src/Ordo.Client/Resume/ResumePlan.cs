using System.Text;

namespace Ordo.Client;

/// <summary>What a resume will change. Read <see cref="ToString"/> before you apply it.</summary>
public sealed class ResumePlan
{
    private const int MaxListedItems = 10;

    private readonly OrdoClient _client;
    private readonly long _rowCount;
    private readonly string? _missingVoters;

    internal ResumePlan(
        OrdoClient client,
        ResumeOptions options,
        List<PlannedSequence> sequences,
        long rowCount,
        bool isSuspended,
        string? missingVoters
    )
    {
        _client = client;
        _rowCount = rowCount;
        _missingVoters = missingVoters;
        Options = options;
        Sequences = sequences;
        IsSuspended = isSuspended;
        Changes = sequences.FindAll(sequence => sequence.NeedsChange && (options.All || !sequence.IsOmitted));
        Errors = [.. ErrorsByName.Select(error => $"{error.Name}: {error.Message}")];
        Warnings =
        [
            .. sequences.SelectMany(sequence => sequence.Warnings, (sequence, text) => $"{sequence.Name}: {text}"),
        ];
    }

    /// <summary>Why sequences will not change. Beyond 10,000 errors, only the first of a sequence is listed.</summary>
    public IReadOnlyList<string> Errors { get; }

    /// <summary>
    /// The gaps that <see cref="ResumeOptions.AcceptIncomplete"/> accepts, and voids that are not repeated.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>Whether the plan creates, raises, voids or resumes anything.</summary>
    public bool HasChanges => Changes.Count > 0 || (IsSuspended && ResumesNewNames);

    internal ResumeOptions Options { get; }

    internal List<PlannedSequence> Sequences { get; }

    internal List<PlannedSequence> Changes { get; }

    internal IEnumerable<(string Name, string Message)> ErrorsByName =>
        Sequences.SelectMany(ListErrors, (sequence, error) => (sequence.Name, error));

    /// <summary>Whether the cluster was restored, and has not resumed new names yet.</summary>
    internal bool IsSuspended { get; }

    internal bool ResumesNewNames => Options.All && Errors.Count == 0;

    /// <summary>Waits for the voters, and changes all sequences that have no error. It is safe to repeat.</summary>
    /// <param name="progress">Receives sentences about missing voters and finished sequences, on any thread.</param>
    /// <param name="cancellationToken">Ends the wait. Changes may still take effect.</param>
    /// <returns>A task that completes when the whole plan has taken effect.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The plan has errors, or a sequence failed because of a quota or a concurrent change. The others have changed.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">A voter is still missing, or the run did not finish.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The run may not have finished.</exception>
    public async Task ApplyAsync(IProgress<string>? progress = null, CancellationToken cancellationToken = default)
    {
        var run = new ResumeRun(_client, this, text => progress?.Report(text), cancellationToken);
        await run.WaitForVotersAsync().ConfigureAwait(false);
        await run.ExecuteAsync().ConfigureAwait(false);
        foreach (var (name, message) in run.Rejections)
        {
            progress?.Report($"{name}: {message}");
        }

        if (!run.Errors.IsEmpty)
        {
            var text = new StringBuilder();
            AppendList(text, "Sequences that failed", run.Errors.Select(error => $"{error.Key}: {error.Value}"));
            throw new OrdoRejectedException(OrdoErrorCode.Rejected, text.ToString().TrimEnd());
        }
    }

    /// <summary>Describes the plan for an operator. <see cref="Errors"/> has the reasons for failures.</summary>
    /// <returns>Several lines of text. What matters most comes last.</returns>
    public override string ToString()
    {
        var text = new StringBuilder().AppendLine($"Rows read: {_rowCount:N0}");
        var resumed = Changes.Where(change => change is { IsSuspended: true, IsOmitted: false });
        AppendList(text, "Sequences to resume that are in the export", resumed.Select(change => change.Name));
        var created = Changes
            .Where(change => change.Definition is not null)
            .Select(change => $"{change.Name}: {change.Definition?.Format ?? "no format"}");
        AppendList(text, "Missing sequences to create", created, limit: int.MaxValue);
        var raised =
            from change in Changes
            from counter in change.Counters
            where counter.Ahead > 0 && !change.IsDeleted
            orderby counter.Ahead descending
            let last = counter.HasLast ? counter.Last : "none"
            select $"{change.Name}: from {last} to {counter.Highest} (+{counter.Ahead:N0})";
        AppendList(text, "Counters to raise, largest change first", raised);
        var voids = Changes.SelectMany(change => change.Voids, (change, entry) => $"{change.Name}: {entry.Number}");
        AppendList(text, "Numbers to void again", voids);
        var deleted = Sequences.Where(sequence => sequence.IsDeleted).OrderByDescending(sequence => sequence.IsRaised);
        AppendList(text, "Sequences that stay deleted", deleted.Select(DescribeDeleted));
        var omitted = Changes.FindAll(change =>
            change is { IsOmitted: true } and ({ IsSuspended: true } or { IsMissing: true })
        );
        AppendList(
            text,
            "Sequences to resume that are not in the export",
            omitted.Select(DescribeOmitted),
            limit: int.MaxValue
        );
        var left = Sequences.Where(sequence => sequence.IsSuspended || sequence.Errors.Count > 0).Except(Changes);
        AppendList(text, "Sequences that fail or stay suspended", left.Select(sequence => sequence.Name));
        AppendList(text, "Warnings", Warnings, limit: int.MaxValue);
        text.AppendLine();
        if (Changes.Exists(change => !change.IsOmitted))
        {
            text.AppendLine("The export must cover every period and series of the sequences that it names.");
            text.AppendLine("A number that is in use but above those in the export can be issued again.");
        }

        if (Options.Skip > 0 && !omitted.Exists(sequence => !sequence.HasFormat))
        {
            text.AppendLine("No IDs are skipped, because no omitted sequence without a format resumes.");
        }

        if (IsSuspended)
        {
            text.AppendLine(
                ResumesNewNames
                    ? "New sequences can then be used too, so the export must not miss any that has issued numbers."
                    : "Sequences that are created later will start suspended."
            );
            text.AppendLine(_missingVoters);
        }

        return text.ToString().TrimEnd();
    }

    private static IEnumerable<string> ListErrors(PlannedSequence sequence) =>
        sequence.UnlistedErrorCount == 0
            ? sequence.Errors
            : sequence.Errors.Append($"Further errors that are not listed: {sequence.UnlistedErrorCount:N0}");

    private static string DescribeDeleted(PlannedSequence sequence) =>
        sequence.Counters.FirstOrDefault(counter => counter.Ahead > 0) is { } raised
            ? $"{sequence.Name}: was used again, up to {raised.Highest}"
            : sequence.Name;

    private string DescribeOmitted(PlannedSequence sequence)
    {
        var last = sequence.Counters.LastOrDefault(counter => counter.Ahead > 0) is { } raised
            ? $"{sequence.Name}: raised to {raised.Highest}"
            : $"{sequence.Name}: last number {sequence.LastNumber ?? "none"}";
        if (sequence.HasFormat)
        {
            return last;
        }

        var skip = sequence.ToOmitted(Options.Skip).Skip;
        var next = sequence.GetNextId(skip) is { } id ? $"continues at {id}" : "has no IDs left";
        return $"{last}, skips {skip:N0}, {next}";
    }

    private static void AppendList(
        StringBuilder text,
        string title,
        IEnumerable<string> items,
        int limit = MaxListedItems
    )
    {
        var all = items.ToList();
        if (all.Count > 0)
        {
            text.AppendLine($"{title}: {all.Count:N0}");
        }

        foreach (var item in all.Take(limit))
        {
            text.AppendLine($"  {item}");
        }

        if (all.Count > limit)
        {
            text.AppendLine($"  and {all.Count - limit:N0} more");
        }
    }
}
