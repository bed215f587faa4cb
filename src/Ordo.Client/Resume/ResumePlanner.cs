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
    private readonly ILookup<string, ExportedSequence> _exported = options
        .Voids.SelectMany(export => export.Sequences)
        .ToLookup(sequence => sequence.Name);
    private readonly HashSet<string> _acceptedNames = [.. options.AcceptIncomplete];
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
        if (options.All)
        {
            var inUse = _exported.Where(group =>
                group.Any(item => item.Deleted != true && (item.LastNumbers?.Count > 0 || item.Voids?.Count > 0))
            );
            foreach (var name in inUse.Select(group => group.Key).Where(name => !_sequences.ContainsKey(name)))
            {
                AddMissing(name);
            }
        }

        var all = _sequences.Values.ToList();
        if (rowCount == 0 && all.Find(sequence => sequence is { IsSuspended: true, LastNumber: not null }) is { } used)
        {
            throw new OrdoRejectedException(
                OrdoErrorCode.Rejected,
                $"'{used.Name}' has issued numbers, so the list of numbers in use cannot be empty. Nothing was changed."
            );
        }

        // A member of version 1.0.0-rc.1 reports no level.
        var cluster = await client.GetClusterAsync(stop).ConfigureAwait(false);
        var isLevelOne = cluster.FeatureLevel is null or 1;
        var withExports = all.Where(sequence => _exported.Contains(sequence.Name) && IsCovered(sequence));
        await ResumeRun
            .ForEachAsync(withExports, sequence => CheckExportedAsync(sequence, isLevelOne), stop)
            .ConfigureAwait(false);
        await ResumeRun
            .ForEachAsync(
                all.Where(NewSeriesCheck.IsNeeded),
                sequence => NewSeriesCheck.RunAsync(client, sequence, stop),
                stop
            )
            .ConfigureAwait(false);

        // Until a preview has shown that a name is deleted, it seems to be misspelled.
        var named = all.Where(sequence => sequence is { IsOmitted: false, IsRejected: false, Errors.Count: 0 });
        await ResumeRun.ForEachAsync(named, CheckNamedAsync, stop).ConfigureAwait(false);
        RejectSimilarNames(all);
        await CheckUnknownRowsAsync(all).ConfigureAwait(false);
        var isSuspended = cluster.NewNamesSuspended || all.Exists(sequence => sequence.IsSuspended);
        if (options.All)
        {
            await CheckOmittedAsync(all, isSuspended).ConfigureAwait(false);
        }

        var registers = all.Where(sequence =>
            sequence is { IsSuspended: true, Existing.LastNumber: not null, Errors.Count: 0 }
        );
        await ResumeRun.ForEachAsync(registers.Where(IsCovered), CheckCompletenessAsync, stop).ConfigureAwait(false);
        return new ResumePlan(client, options, all, rowCount, isSuspended, ResumeRun.DescribeMissingVoters(cluster));
    }

    private bool IsCovered(PlannedSequence sequence) => options.All || !sequence.IsOmitted;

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
                sequence.VoidsInUse ??= new VoidsInUse(_exported[row.Sequence].SelectMany(item => item.Voids ?? []));
                sequence.VoidsInUse.Add(row, row.Number);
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

        async Task CheckBufferAsync()
        {
            await ResumeRun
                .ForEachAsync(buffer.GroupBy(row => row.Sequence), CheckRowsAsync, stop)
                .ConfigureAwait(false);
            if (_sequences.Values.Count(sequence => sequence.IsMissing) > MaxMissingSequences)
            {
                throw new OrdoRejectedException(
                    OrdoErrorCode.SequenceNotFound,
                    $"More than {MaxMissingSequences:N0} sequences do not exist. Check whether the columns are swapped."
                );
            }
        }
    }

    private PlannedSequence AddMissing(string name)
    {
        ClientLimits.CheckName(name);
        var settings = _exported[name].Select(item => item.Settings).FirstOrDefault(item => item is not null);
        var definition = settings?.ToOptions() ?? options.DefineMissing?.Invoke(name);
        return _sequences[name] = new PlannedSequence(name, existing: null, definition);
    }

    /// <summary>A database may treat several spellings as one name, so either can have the last number.</summary>
    private void RejectSimilarNames(List<PlannedSequence> all)
    {
        foreach (var group in all.GroupBy(sequence => sequence.Name, StringComparer.OrdinalIgnoreCase))
        {
            if (
                group.Count() > 1
                && group.FirstOrDefault(sequence => sequence.IsMissing && !_exported.Contains(sequence.Name))
                    is { } missing
            )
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
                sequence.KeepHighest(sequence.UsedCounters, counter);
            }

            foreach (var rejected in preview.RejectedNumbers)
            {
                var row = batch[rejected.Index];
                sequence.CutOffRow ??= row.MayBeCutOff ? row : null;
                RejectNumber(sequence, row, rejected.Detail);
            }
        }
    }

    private async Task CheckExportedAsync(PlannedSequence sequence, bool isLevelOne)
    {
        var exported = await SelectExportedAsync(sequence).ConfigureAwait(false);
        var voids = exported.SelectMany(item => item.Voids ?? []).DistinctBy(entry => entry.Number).ToList();

        // A void with unknown digits cannot raise a counter. The run fails if no other number has reached it.
        var completeVoids = voids.Where(entry => !entry.HasUnknownDigits()).Select(entry => entry.Number);
        var numbers = exported.SelectMany(item => item.LastNumbers ?? []).Concat(completeVoids);
        await CheckExportedNumbersAsync(sequence, numbers).ConfigureAwait(false);
        if (
            sequence is { Errors.Count: > 0, Existing: { } existing }
            && exported.Select(item => item.DescribeOtherFormat(existing)).OfType<string>().FirstOrDefault()
                is { } cause
        )
        {
            // The errors of the single numbers would advise correcting them.
            sequence.Errors.Clear();
            sequence.UnlistedErrorCount = 0;
            sequence.Errors.Add(cause);
        }

        if (voids.Count > 0 && sequence is { IsDeleted: false, Errors.Count: 0 })
        {
            await CheckVoidsAsync(sequence, voids, isLevelOne).ConfigureAwait(false);
        }

        var trimmedItems = exported.FindAll(item => (item.TrimmedThrough ?? item.PermanentlyClosedThrough) is not null);
        if (trimmedItems.Count > 0 && sequence is { IsDeleted: false, Errors.Count: 0 })
        {
            await PlanClosingAsync(sequence, trimmedItems, isLevelOne).ConfigureAwait(false);
        }
    }

    private async Task CheckVoidsAsync(PlannedSequence sequence, List<ExportedVoid> voids, bool isLevelOne)
    {
        if (!sequence.HasFormat)
        {
            AddError(sequence, row: null, "The file of voids has voids for it, but it has no format.");
        }
        else if (sequence.IsMissing)
        {
            sequence.Voids.AddRange(voids);
        }
        else
        {
            await PlanVoidsAsync(sequence, voids).ConfigureAwait(false);
        }

        // A void cannot be undone, and either file can be the wrong one.
        foreach (var entry in sequence.Voids)
        {
            if (sequence.VoidsInUse?.FindRow(entry) is { } row)
            {
                ListError(
                    sequence,
                    row,
                    $"{row.Number} is in use, but the file of voids has {entry.Number}. If a document has that "
                        + "number, remove it from the file of voids. Otherwise, remove it from the numbers in use."
                );
            }
        }

        foreach (var entry in sequence.Voids.Where(entry => isLevelOne && entry.HasUnknownDigits()))
        {
            sequence.Errors.Add(
                $"{entry.Number} cannot be voided again, because feature level 1 needs all its digits. Complete it in "
                    + "the file of voids with any date of its period. Remove it only if that period was trimmed."
            );
        }
    }

    private async Task PlanClosingAsync(PlannedSequence sequence, List<ExportedSequence> trimmedItems, bool isLevelOne)
    {
        var details = await client.GetSequence(sequence.Name).GetAsync(cancellationToken: stop).ConfigureAwait(false);
        var closing = new ClosingPlanner(client, sequence, details, stop);
        List<(string? Period, bool? NameReused)> ends = [];
        foreach (var item in trimmedItems)
        {
            var trimmed = item.TrimmedThrough;
            if (
                trimmed is not null
                && await FindLastCounterOfDeletedAsync(sequence, item).ConfigureAwait(false) is { } last
            )
            {
                trimmed = closing.LimitToUnknownPeriods(trimmed, last);
            }

            ends.Add((trimmed, item.NameReused));
            ends.Add((item.PermanentlyClosedThrough, item.NameReused));
        }

        // The names of periods sort by date.
        if (ends.Select(end => end.Period).Max(StringComparer.Ordinal) is { } through)
        {
            await closing.PlanAsync(through, ends.Contains((through, true)), isLevelOne).ConfigureAwait(false);
        }
    }

    private async Task<ResumeCounter?> FindLastCounterOfDeletedAsync(PlannedSequence sequence, ExportedSequence item)
    {
        if (item is not { Deleted: true, LastNumbers: [.., var last] })
        {
            return null;
        }

        var request = ToRequest([new UsedNumber(sequence.Name, last)]);
        return (await PreviewAsync(sequence, request).ConfigureAwait(false)).Counters.FirstOrDefault();
    }

    /// <summary>Leaves out a deleted sequence if its name has passed to one with other numbers.</summary>
    private async Task<List<ExportedSequence>> SelectExportedAsync(PlannedSequence sequence)
    {
        var exported = _exported[sequence.Name].ToList();
        var hasSuccessor = exported.Exists(item => item.Deleted != true);
        foreach (
            var deleted in exported.FindAll(item => hasSuccessor && item is { Deleted: true, LastNumbers.Count: > 0 })
        )
        {
            var request = ToRequest([new UsedNumber(sequence.Name, deleted.LastNumbers![^1])]);
            var isSuccessor =
                sequence.Existing is not { } existing
                || exported.TrueForAll(item => item.DescribeOtherFormat(existing) is null);
            if (isSuccessor && (await PreviewAsync(sequence, request).ConfigureAwait(false)).RejectedNumbers.Count > 0)
            {
                exported.Remove(deleted);
            }
        }

        return exported;
    }

    private async Task CheckExportedNumbersAsync(PlannedSequence sequence, IEnumerable<string> numbers)
    {
        var rows = numbers.Select(number => new UsedNumber(sequence.Name, number));
        foreach (var batch in rows.Chunk(ResumeRun.MaxNumbersPerRequest).TakeWhile(_ => !sequence.IsRejected))
        {
            var preview = await PreviewAsync(sequence, ToRequest(batch)).ConfigureAwait(false);
            foreach (var counter in preview.Counters)
            {
                sequence.KeepHighest(sequence.ExportedCounters, counter);
            }

            foreach (var rejected in preview.RejectedNumbers)
            {
                RejectNumber(sequence, row: null, $"In the file of voids: {rejected.Detail}");
            }
        }
    }

    private async Task PlanVoidsAsync(PlannedSequence sequence, List<ExportedVoid> voids)
    {
        // The backup has most of the voids, and one list is much cheaper than a lookup for each.
        var register = client.GetSequence(sequence.Name);
        var known = await register
            .ListEntriesAsync(new RegisterFilter { Voided = true }, cancellationToken: stop)
            .Select(entry => entry.Number)
            .ToHashSetAsync(StringComparer.Ordinal, stop)
            .ConfigureAwait(false);
        foreach (var exported in voids.Where(entry => !known.Contains(entry.Number)))
        {
            var lookup = await VoidLookup
                .RunAsync(register, exported, sequence.IsSuspended, stop)
                .ConfigureAwait(false);
            if (lookup.State == VoidState.Reissued)
            {
                sequence.Warnings.Add(VoidLookup.DescribeReissued(exported));
            }
            else if (lookup.State != VoidState.Done)
            {
                sequence.Voids.Add(exported);
            }

            if (lookup is { State: VoidState.Needed, Entry: { } entry })
            {
                sequence.EntriesToVoid.Add((entry.Period, entry.Series ?? "", entry.Id));
            }
        }
    }

    private async Task CheckNamedAsync(PlannedSequence sequence)
    {
        // All numbers of a register can be void, which the check for completeness finds out.
        if (sequence.UsedCounters.Count == 0 && sequence.Existing?.LastNumber is null)
        {
            await PreviewAsync(sequence, new PreviewResumeRequest { Unused = true }).ConfigureAwait(false);
        }

        if (sequence is { Definition: not null, Errors.Count: 0 })
        {
            foreach (
                var counter in sequence.UsedCounters.Values.Where(counter => counter is { Ahead: <= 0, HasLast: false })
            )
            {
                AddError(sequence, row: null, $"{counter.Highest} is below the start. Use the original settings.");
            }
        }
    }

    /// <summary>A row with a misspelled name can hold the highest number of a sequence that has other rows.</summary>
    private Task CheckUnknownRowsAsync(List<PlannedSequence> all)
    {
        var samples = GetSamples(all.Where(sequence => sequence is { IsMissing: true, Errors.Count: > 0 }));
        var resuming = all.FindAll(sequence => sequence is { IsSuspended: true, IsOmitted: false, Errors.Count: 0 });
        return ResumeRun.ForEachAsync(resuming, CheckAsync, stop);

        async Task CheckAsync(PlannedSequence sequence)
        {
            foreach (var batch in samples.Chunk(ResumeRun.MaxNumbersPerRequest).TakeWhile(_ => sequence.NeedsChange))
            {
                var preview = await PreviewAsync(sequence, ToRequest(batch)).ConfigureAwait(false);
                var rejected = preview.RejectedNumbers.Select(number => number.Index).ToHashSet();

                // A name has two samples. With a format, any further row could be higher than both.
                var suspect = preview.Counters.FirstOrDefault(sequence.WouldIssue) is { } match
                    ? FindRow(batch, match)
                    : batch
                        .Where((_, index) => sequence.HasFormat && !rejected.Contains(index))
                        .FirstOrDefault(row => _sequences[row.Sequence].NumberCount > 2);
                if (suspect is not null)
                {
                    sequence.Errors.Add(DescribeSuspect("because", suspect));
                }
            }
        }
    }

    private static UsedNumber FindRow(UsedNumber[] batch, ResumeCounter counter) =>
        batch.First(row => row.Number?.TrimStart('0') == counter.Highest.TrimStart('0'));

    private static string DescribeSuspect(string reason, UsedNumber row) =>
        $"It stays suspended, {reason} {row.Number} of the unknown sequence '{row.Sequence}' could belong to it. "
        + "Correct that name, or repeat the resume once that sequence exists.";

    private async Task CheckOmittedAsync(List<PlannedSequence> all, bool isSuspended)
    {
        // A sequence that has issued numbers should have rows, so even a name that will be created is suspect.
        var missingSamples = GetSamples(all.Where(sequence => sequence.IsMissing));
        var failedSamples = GetSamples(all.Where(sequence => sequence is { IsMissing: true, Errors.Count: > 0 }));
        var omitted = all.FindAll(sequence =>
            sequence is { IsOmitted: true, IsDeleted: false, IsRejected: false }
            && (sequence.IsSuspended || sequence.IsMissing || options.Skip > 0)
        );
        await ResumeRun
            .ForEachAsync(
                omitted,
                sequence => CheckOmissionAsync(sequence, sequence.LastNumber is null ? failedSamples : missingSamples),
                stop
            )
            .ConfigureAwait(false);
        if (
            isSuspended
            || all.Exists(sequence =>
                sequence is { IsDeleted: false } and ({ WasRestored: true } or { IsRejected: true })
            )
        )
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
        await PreviewAsync(sequence, new() { Omitted = sequence.ToOmitted(options.Skip) }).ConfigureAwait(false);
        foreach (var batch in samples.Chunk(ResumeRun.MaxNumbersPerRequest).TakeWhile(_ => sequence.NeedsChange))
        {
            var preview = await PreviewAsync(sequence, ToRequest(batch)).ConfigureAwait(false);

            // An ID within the skipped margin cannot repeat, whichever sequence it belongs to.
            if (
                preview.Counters.FirstOrDefault(counter => sequence.HasFormat || counter.Ahead > options.Skip) is
                { } match
            )
            {
                sequence.Errors.Add(DescribeSuspect("because it has no row, and", FindRow(batch, match)));
            }
        }
    }

    private async Task CheckCompletenessAsync(PlannedSequence sequence)
    {
        var gap = await new CompletenessCheck(client, sequence, stop).FindGapAsync().ConfigureAwait(false);
        if (gap is not null && !_acceptedNames.Contains(sequence.Name))
        {
            sequence.IsIncomplete = true;
            sequence.Errors.Add($"{gap} It stays suspended. Export the numbers again from current data.");
            return;
        }

        if (gap is not null)
        {
            sequence.Warnings.Add(gap);
        }

        // The rows say that no number is in use. The cluster accepts that only if none was issued.
        if (!sequence.IsOmitted && !sequence.Counters.Any())
        {
            await CheckExportedNumbersAsync(sequence, [sequence.LastNumber!]).ConfigureAwait(false);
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
        request.EarlierSeries.AddRange(sequence.NewSeries.Take(ProtocolLimits.MaxEarlierSeries));
        PreviewResumeResponse preview;
        try
        {
            preview = await client
                .ReadInvoker.InvokeReadAsync(
                    static (member, request, call) => member.Sequences.PreviewResumeAsync(request, call),
                    request,
                    stop
                )
                .ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.SequenceDeleted)
        {
            sequence.IsRejected = true;
            sequence.IsDeleted = true;
            return new PreviewResumeResponse();
        }
        catch (OrdoRejectedException rejection)
        {
            sequence.IsRejected = true;
            AddError(sequence, sequence.FirstRow, rejection.Message);
            return new PreviewResumeResponse();
        }

        if (preview.AwaitedExportIds.Except(ResumeRun.GetExportIds(options)).FirstOrDefault() is { } missing)
        {
            throw new OrdoRejectedException(OrdoErrorCode.SequenceSuspended, VoidExport.DescribeMissing(missing));
        }

        sequence.WasRestored = preview.Restored;
        sequence.IsDeleted = preview.Deleted;
        return preview;
    }

    /// <summary>A deleted name may have had a format before or after its plain IDs, so its rows fail nothing.</summary>
    private void RejectNumber(PlannedSequence sequence, UsedNumber? row, string message)
    {
        if (sequence.IsDeleted)
        {
            sequence.HasForeignNumbers = true;
        }
        else
        {
            AddError(sequence, row, message);
        }
    }

    private void AddError(PlannedSequence sequence, UsedNumber? row, string message)
    {
        if (sequence is { Definition: not null, IsOmitted: false, Errors.Count: 0 })
        {
            message += " The sequence is missing, and will not be created with these settings.";
        }

        ListError(sequence, row, message);
    }

    private void ListError(PlannedSequence sequence, UsedNumber? row, string message)
    {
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
