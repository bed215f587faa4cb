using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Builds one <see cref="ResumePlan"/>. The cluster parses and validates all numbers in previews.</summary>
internal sealed class ResumePlanner(OrdoClient client, ResumeOptions options, CancellationToken stop)
{
    /// <summary>With this many rows, the batches are large even if thousands of sequences are interleaved.</summary>
    private const int MaxBufferedRows = 200_000;

    /// <summary>Bounds the memory for swapped columns, with which every row seems to be a sequence.</summary>
    private const int MaxMissingSequences = 100_000;

    private const int MaxListedErrors = 10_000;

    /// <summary>Bounds the size of a request. A text that is cut to this length is still invalid.</summary>
    private const int MaxSentLength = 201;

    private readonly Dictionary<string, PlannedSequence> _sequences = [];
    private int _missingCount;
    private long _errorCount;

    public async Task<ResumePlan> PlanAsync(IAsyncEnumerable<UsedNumber> numbers)
    {
        // Another user may not see every sequence, and would fail only after some of them had resumed.
        var user = options.All ? await client.Admin.GetCurrentUserAsync(stop).ConfigureAwait(false) : null;
        if (user is not null && !user.Permissions.Admin.Contains(""))
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.Forbidden,
                "Resuming all sequences needs the admin permission on all names. Resume only yours, or ask an admin."
            );
        }

        await foreach (var existing in client.ListSequencesAsync(cancellationToken: stop).ConfigureAwait(false))
        {
            _sequences.Add(existing.Name, new PlannedSequence(existing.Name, existing));
        }

        var rowCount = await ReadAsync(numbers).ConfigureAwait(false);
        var all = _sequences.Values.ToList();
        if (rowCount == 0 && all.Find(sequence => sequence is { IsSuspended: true, LastNumber: not null }) is { } used)
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.Rejected,
                $"'{used.Name}' has issued numbers, so the list of numbers in use cannot be empty. Nothing was changed."
            );
        }

        RejectSimilarNames(all);
        var named = all.Where(sequence => sequence is { IsOmitted: false, Errors.Count: 0 });
        await ResumeRun.ForEachAsync(named, CheckNamedAsync, stop).ConfigureAwait(false);
        var cluster = await client.GetClusterAsync(stop).ConfigureAwait(false);
        var isSuspended = cluster.NewNamesSuspended || all.Exists(sequence => sequence.IsSuspended);
        if (options.All)
        {
            await CheckOmittedAsync(all, isSuspended).ConfigureAwait(false);
        }

        return new ResumePlan(client, options, all, rowCount, isSuspended, ResumeRun.DescribeMissingVoters(cluster));
    }

    private async Task<long> ReadAsync(IAsyncEnumerable<UsedNumber> numbers)
    {
        var rowCount = 0L;
        List<UsedNumber> buffer = [];
        await foreach (var row in numbers.WithCancellation(stop).ConfigureAwait(false))
        {
            rowCount++;
            var sequence = _sequences.GetValueOrDefault(row.Sequence) ?? AddMissing(row.Sequence);
            sequence.FirstRow ??= row;
            if (row.Number is not null)
            {
                sequence.KeepSample(row);
                buffer.Add(row);
            }

            if (buffer.Count == MaxBufferedRows)
            {
                await CheckBufferAsync().ConfigureAwait(false);
                buffer.Clear();
            }
        }

        await CheckBufferAsync().ConfigureAwait(false);
        return rowCount;

        Task CheckBufferAsync() => ResumeRun.ForEachAsync(buffer.GroupBy(row => row.Sequence), CheckRowsAsync, stop);
    }

    private PlannedSequence AddMissing(string name)
    {
        ClientLimits.CheckName(name);
        if (++_missingCount > MaxMissingSequences)
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.SequenceNotFound,
                $"More than {MaxMissingSequences:N0} sequences do not exist. Check whether the columns are swapped."
            );
        }

        return _sequences[name] = new PlannedSequence(name, existing: null, options.DefineMissing?.Invoke(name));
    }

    /// <summary>A database may treat several spellings as one name, so either can have the last number.</summary>
    private static void RejectSimilarNames(List<PlannedSequence> all)
    {
        foreach (var group in all.GroupBy(sequence => sequence.Name, StringComparer.OrdinalIgnoreCase))
        {
            if (group.Count() > 1 && group.FirstOrDefault(sequence => sequence.Existing is null) is { } missing)
            {
                var error =
                    $"The unknown name '{missing.Name}' differs from another only in case. Correct its rows. "
                    + "If it is a separate sequence, create it first.";
                group.ToList().ForEach(sequence => sequence.Errors.Add(error));
            }
        }
    }

    private async Task CheckRowsAsync(IGrouping<string, UsedNumber> rows)
    {
        var sequence = _sequences[rows.Key];
        foreach (var batch in rows.Chunk(ResumeRun.MaxNumbersPerRequest).TakeWhile(_ => !sequence.IsRejected))
        {
            var preview = await PreviewAsync(sequence, ToRequest(batch)).ConfigureAwait(false);
            foreach (var counter in preview.Counters)
            {
                sequence.KeepHighest(counter);
            }

            foreach (var rejected in preview.RejectedNumbers)
            {
                var row = batch[rejected.Index];
                sequence.CutOffRow ??= row.MayBeCutOff ? row : null;
                AddError(sequence, row, rejected.Detail);
            }
        }
    }

    private async Task CheckNamedAsync(PlannedSequence sequence)
    {
        if (sequence.Counters.Count == 0)
        {
            await PreviewAsync(sequence, new PreviewResumeRequest { Unused = true }).ConfigureAwait(false);
        }

        if (!sequence.NeedsChange)
        {
            return;
        }

        foreach (var counter in sequence.Counters.Values)
        {
            if (counter is { Ahead: < 0, HasLast: true })
            {
                sequence.Warnings.Add($"The export is behind at {counter.Highest}, because {counter.Last} was issued.");
            }
            else if (counter is { Ahead: <= 0, HasLast: false } && sequence.Definition is not null)
            {
                AddError(sequence, row: null, $"{counter.Highest} is below the start. Use the original settings.");
            }
        }

        if (sequence.Existing?.LastNumber is not null)
        {
            // The list of sequences lacks their periods.
            var details = await client
                .GetSequence(sequence.Name)
                .GetAsync(cancellationToken: stop)
                .ConfigureAwait(false);
            var periods = details?.Register?.Periods ?? [];
            sequence.Warnings.AddRange(
                periods
                    .Where(period => period is { Trimmed: false, LastNumber: not null })
                    .Where(period => !sequence.Counters.ContainsKey((period.Name, period.Series ?? "")))
                    .Select(period => $"The export lacks the period or series of {period.LastNumber}.")
            );
        }
    }

    private async Task CheckOmittedAsync(List<PlannedSequence> all, bool isSuspended)
    {
        // A sequence that has issued numbers should have rows, so even a name that will be created is suspect.
        var missingSamples = GetSamples(all.Where(sequence => sequence.Existing is null));
        var failedSamples = GetSamples(all.Where(sequence => sequence is { Existing: null, Errors.Count: > 0 }));
        var omitted = all.FindAll(sequence => sequence.IsOmitted && (sequence.IsSuspended || options.Skip > 0));
        await ResumeRun
            .ForEachAsync(
                omitted,
                sequence => CheckOmissionAsync(sequence, sequence.LastNumber is null ? failedSamples : missingSamples),
                stop
            )
            .ConfigureAwait(false);
        if (isSuspended || all.Exists(sequence => sequence.WasRestored || sequence.IsRejected))
        {
            return;
        }

        foreach (var plain in omitted.Where(sequence => sequence.Existing is { Format: null }))
        {
            plain.Errors.Add("Nothing was skipped, because no restore has suspended it. Use 'ordo seq advance'.");
        }
    }

    private static List<UsedNumber> GetSamples(IEnumerable<PlannedSequence> sequences) =>
        [
            .. sequences
                .SelectMany(sequence => new[] { sequence.FirstRow, sequence.SampleRow })
                .OfType<UsedNumber>()
                .DistinctBy(row => row.Number),
        ];

    /// <summary>The samples are rows of unknown names, which could be misspellings of the omitted sequence.</summary>
    private async Task CheckOmissionAsync(PlannedSequence sequence, List<UsedNumber> samples)
    {
        await PreviewAsync(sequence, new() { Omitted = ResumeRun.ToOmitted(options.Skip) }).ConfigureAwait(false);
        foreach (var batch in samples.Chunk(ResumeRun.MaxNumbersPerRequest).TakeWhile(_ => sequence.NeedsChange))
        {
            var preview = await PreviewAsync(sequence, ToRequest(batch)).ConfigureAwait(false);

            // An ID within the skipped margin cannot repeat, whichever sequence it belongs to.
            var isPlain = sequence.Existing is { Format: null };
            if (preview.Counters.FirstOrDefault(counter => !isPlain || counter.Ahead > options.Skip) is { } match)
            {
                var sample = batch.First(row => row.Number?.TrimStart('0') == match.Highest.TrimStart('0'));
                sequence.Errors.Add(
                    $"It stays suspended, because it has no row, and {sample.Number} of the unknown sequence "
                        + $"'{sample.Sequence}' could belong to it. Correct that name, or repeat the resume once "
                        + "that sequence exists."
                );
            }
        }

        if (sequence is { NeedsChange: true, Existing.LastNumber: { } last })
        {
            sequence.Warnings.Add($"The export omits the sequence, although it has issued {last}.");
        }
    }

    private static PreviewResumeRequest ToRequest(UsedNumber[] rows)
    {
        var texts = rows.Select(row => row.Number ?? "").Select(text => text[..Math.Min(text.Length, MaxSentLength)]);
        return new PreviewResumeRequest { Used = new UsedNumbers { Numbers = { texts } } };
    }

    /// <summary>Sends a preview. A rejection becomes an error of the sequence, and an empty response.</summary>
    private async Task<PreviewResumeResponse> PreviewAsync(PlannedSequence sequence, PreviewResumeRequest request)
    {
        request.Name = sequence.Name;
        request.Definition = sequence.Definition?.ToRequest(sequence.Name, fence: null);
        request.EarlierSeries.AddRange(sequence.NewSeries);
        try
        {
            var preview = await client
                .ReadInvoker.InvokeReadAsync(
                    static (member, request, call) => member.Sequences.PreviewResumeAsync(request, call),
                    request,
                    stop
                )
                .ConfigureAwait(false);
            sequence.WasRestored = preview.Restored;
            return preview;
        }
        catch (OrdoRejectedException rejection)
        {
            sequence.IsRejected = true;
            AddError(sequence, sequence.FirstRow, rejection.Message);
            return new PreviewResumeResponse();
        }
    }

    private void AddError(PlannedSequence sequence, UsedNumber? row, string message)
    {
        if (sequence is { Definition: not null, Errors.Count: 0 })
        {
            message += " The sequence is missing, and will not be created with these settings.";
        }

        if (Interlocked.Increment(ref _errorCount) <= MaxListedErrors || sequence.Errors.Count == 0)
        {
            sequence.Errors.Add(row?.Line is null ? message : $"{row.Location}: {message}");
        }
        else
        {
            sequence.UnlistedErrorCount++;
        }
    }
}
