using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Builds one <see cref="NumberingResumePlan"/> from the rows of all tenants.</summary>
internal sealed class NumberingResumePlanner(Numberer numberer, Func<UsedNumber, bool>? isLegacy)
{
    private readonly Adoption _adoption = new(numberer);
    private readonly Dictionary<string, SequenceOptions?> _definitions = new(StringComparer.Ordinal);
    private readonly StringBuilder _summary = new();

    public async Task<NumberingResumePlan> PlanAsync(ResumeOptions options, CancellationToken cancellationToken)
    {
        var withDefinitions = options with
        {
            DefineMissing = name => options.DefineMissing?.Invoke(name) ?? _definitions.GetValueOrDefault(name),
        };
        var plan = await numberer
            .Client.Admin.PlanResumeAsync(ReadAsync(cancellationToken), withDefinitions, cancellationToken)
            .ConfigureAwait(false);
        return new NumberingResumePlan(plan, _adoption, _summary.ToString());
    }

    /// <summary>Returns the numbers in use. A pending or legacy document names at least its sequence.</summary>
    private async IAsyncEnumerable<UsedNumber> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var store in numberer.OpenEachTenantAsync(cancellationToken).ConfigureAwait(false))
        {
            var (finalCount, adoptedCount, legacyCount) = (0L, 0L, 0L);
            await foreach (
                var document in QueryFinalAsync(store).WithCancellation(cancellationToken).ConfigureAwait(false)
            )
            {
                var record = document.Original;
                var isImported =
                    record is { Number: not null, Id: null or NumberingRecord.LegacyId } or { Sequence: null };
                var sequence = isImported ? _adoption.Add(store.Tenant, document) : record.Sequence!;
                finalCount++;
                adoptedCount += record.Sequence is null ? 1 : 0;
                var number = record.Number ?? await FindIssuedAsync(record, cancellationToken).ConfigureAwait(false);
                var used = new UsedNumber(sequence, number);
                if (record.Id == NumberingRecord.LegacyId || (isImported && isLegacy?.Invoke(used) is true))
                {
                    legacyCount++;
                    _adoption.MarkLegacy(sequence, number!);
                    used = new UsedNumber(sequence, number: null);
                }

                Define(sequence, document.Entry.Entity, store.Context);
                yield return used;
                store.Clear();
            }

            var counts = $"{finalCount:N0} documents, {adoptedCount:N0} to adopt, {legacyCount:N0} legacy numbers";
            _summary.Append(numberer.Settings.Describe(store.Tenant)).Append(": ").AppendLine(counts);
        }
    }

    /// <summary>Streams whole entities, because the rules need them.</summary>
    private static IAsyncEnumerable<DocumentEntry> QueryFinalAsync(DocumentStore store) =>
        store.QueryAsync(type =>
            type.QueryEntities(store.Context)
                .Where(entity =>
                    !string.IsNullOrEmpty(EF.Property<string?>(entity, type.NumberProperty))
                    || EF.Property<NumberState>(entity, Columns.State) == NumberState.Pending
                )
        );

    /// <summary>A sequence is not unused if Ordo has already issued the number of a pending document.</summary>
    private async Task<string?> FindIssuedAsync(NumberingRecord pending, CancellationToken cancellationToken)
    {
        try
        {
            var issued = await numberer
                .Client.GetSequence(pending.Sequence!)
                .GetIdempotencyKeyAsync($"{pending.Key}", cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return issued is { Numbers: [var number, ..] } ? number.Number : null;
        }
        catch (OrdoRejectedException)
        {
            // The plan creates a missing sequence, and reports any other problem with it.
            return null;
        }
    }

    private void Define(string sequence, object entity, DbContext context) =>
        _definitions[sequence] = _definitions.GetValueOrDefault(sequence)
            ?? numberer.Settings.GetRule(entity).GetOptions?.Invoke(entity, context);
}
