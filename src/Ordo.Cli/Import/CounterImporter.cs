using System.Globalization;
using Ordo.Cli.Clients;
using Ordo.Cli.Sequences;
using Ordo.Client;
using Ordo.Primitives;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Import;

internal enum ImportOutcome
{
    Created,
    Raised,
    Unchanged,
    Failed,
}

/// <summary>Makes a sequence continue after an old counter.</summary>
/// <param name="onError">Receives one message for each counter that fails.</param>
internal sealed class CounterImporter(OrdoClient client, bool isDryRun, Action<string> onError)
{
    private const string AdvanceReason = "imported from an old counter";

    private readonly SkippedIds _skippedIds = new(client);

    /// <exception cref="OrdoException">The cluster is unavailable.</exception>
    public async Task<ImportOutcome> ImportAsync(OldCounter counter)
    {
        try
        {
            var isNew = await IsNewAsync(counter.Name);
            if (isNew && (isDryRun || await TryCreateAsync(counter)))
            {
                return ImportOutcome.Created;
            }

            var existing = await client.GetSequence(counter.Name).GetAsync();
            return existing is null
                ? Fail($"'{counter.Name}' was deleted during the import. Repeat the import.")
                : await ContinueAsync(existing, counter);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.SequenceDeleted)
        {
            return Fail(
                $"'{counter.Name}' was deleted in Ordo, and may have issued the same IDs as the old counter. Check "
                    + $"that with {ShellCommand.Mention($"ordo audit --name {counter.Name}")}. Then use another name, "
                    + "or create the sequence with a start above the IDs of both."
            );
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode != OrdoErrorCode.Unauthenticated)
        {
            return Fail($"'{counter.Name}' cannot be imported. {ClientErrors.GetMessage(rejection)}");
        }
    }

    /// <summary>Throws if the sequence was deleted. A creation with a high start would silently accept that.</summary>
    private async Task<bool> IsNewAsync(string name)
    {
        try
        {
            await client.ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Sequences.PreviewAdvanceAsync(request, call),
                new Proto.PreviewAdvanceRequest { Name = name, AfterId = 0 },
                CancellationToken.None
            );
            return false;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode != OrdoErrorCode.SequenceDeleted)
        {
            // Reading the sequence explains any other rejection, such as for a format.
            return rejection.ErrorCode == OrdoErrorCode.SequenceNotFound;
        }
    }

    /// <summary>Returns false if another client has just created the sequence with other settings.</summary>
    private async Task<bool> TryCreateAsync(OldCounter counter)
    {
        var sequence = client.GetSequence(counter.Name);
        try
        {
            var created = await sequence.CreateAsync(new() { Start = counter.NextId, Step = counter.Step });
            SequencePrinter.WarnIfSuspended(created);
            return true;
        }
        catch (OrdoRejectedException)
        {
            if (await sequence.GetAsync() is null)
            {
                throw;
            }

            return false;
        }
    }

    private async Task<ImportOutcome> ContinueAsync(SequenceInfo sequence, OldCounter counter)
    {
        var name = sequence.Name;
        if (sequence.Format is { } format)
        {
            return Fail(
                $"'{name}' has the format {format}, so one ID cannot continue it. Remove its row, and run "
                    + $"{ShellCommand.Mention($"ordo seq advance {name} --after NUMBER")} for each period and series."
            );
        }

        if (sequence.Step != counter.Step)
        {
            return Fail(
                $"'{name}' has the step {sequence.Step} in Ordo, but the old counter has {counter.Step}. If "
                    + $"{sequence.Step} is right, put it into a third column, below the header 'name,last,step'."
            );
        }

        SequencePrinter.WarnIfSuspended(sequence);
        var mayOverlap = sequence.Start <= Math.Min(sequence.LastId, counter.LastId);
        var firstId = mayOverlap ? await _skippedIds.FindFirstUnskippedIdAsync(sequence) : sequence.Start;
        var lastId = sequence.LastId;

        // A sequence that has issued duplicates is raised too, so that it issues no more of them.
        var isBehind = (Int128)lastId + sequence.Step <= counter.LastId;
        if (isBehind && !isDryRun)
        {
            // The sequence may have issued more IDs since it was read.
            var result = await client.GetSequence(name).AdvanceAsync(counter.LastId, AdvanceReason);
            lastId = long.Parse(result.PreviousNext, CultureInfo.InvariantCulture) - sequence.Step;
        }

        var lastSharedId = Math.Min(lastId, counter.LastId);
        if (firstId <= lastSharedId)
        {
            var state = isBehind && isDryRun ? "An import would make it continue" : "It now continues";
            return Fail(
                $"'{name}' already exists, and has issued IDs that the old counter has issued too. Look for duplicates "
                    + $"from {firstId} to {lastSharedId} in your data. {state} above {counter.LastId}."
            );
        }

        return isBehind ? ImportOutcome.Raised : ImportOutcome.Unchanged;
    }

    private ImportOutcome Fail(string message)
    {
        onError(message);
        return ImportOutcome.Failed;
    }
}
