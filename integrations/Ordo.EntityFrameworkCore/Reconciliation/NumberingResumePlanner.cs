using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Builds one <see cref="NumberingResumePlan"/> from the rows of all tenants.</summary>
internal sealed class NumberingResumePlanner(Numberer numberer, TenantList tenants, Func<UsedNumber, bool>? isLegacy)
{
    private readonly Adoption _adoption = new(numberer, tenants);
    private readonly Dictionary<string, SequenceOptions?> _definitions = new(StringComparer.Ordinal);
    private readonly StringBuilder _summary = new();

    /// <summary>The sequences that the plan covers, or null for all.</summary>
    private HashSet<string>? _sequences;

    /// <summary>Plans only the sequences that have rows to adopt.</summary>
    /// <remarks>
    /// The plan includes their other documents too. A sequence of a restored cluster would otherwise resume after its
    /// imported numbers, and repeat the later ones.
    /// </remarks>
    public async Task<NumberingResumePlan> PlanImportAsync(CancellationToken cancellationToken)
    {
        _sequences = new(StringComparer.Ordinal);
        await tenants.ForEachAsync(FindSequencesAsync).ConfigureAwait(false);
        return await PlanAsync(new ResumeOptions(), cancellationToken).ConfigureAwait(false);

        async Task FindSequencesAsync(DocumentStore store)
        {
            var imports = store.QueryAsync(type => type.QueryUnadopted(store.Context));
            await foreach (var document in imports.WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                _sequences.Add(document.Original.Sequence ?? _adoption.GetSequence(document));
                store.Clear();
            }
        }
    }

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
        foreach (var tenant in tenants.Names)
        {
            var store = numberer.OpenStore(tenant);
            await using var disposal = store.ConfigureAwait(false);
            var (finalCount, adoptedCount, legacyCount) = (0L, 0L, 0L);
            await foreach (
                var document in QueryFinalAsync(store).WithCancellation(cancellationToken).ConfigureAwait(false)
            )
            {
                var record = document.Original;
                var isImported =
                    record is { Number: not null, Id: null or NumberingRecord.LegacyId } or { Sequence: null };
                var sequence = isImported ? _adoption.Add(store.Tenant, document) : record.Sequence!;
                if (_sequences?.Contains(sequence) == false)
                {
                    throw new InvalidOperationException(
                        $"Documents of '{sequence}' were imported during the planning. Plan again when that has ended."
                    );
                }

                finalCount++;
                adoptedCount += record.IsUnadopted ? 1 : 0;
                var number = record.Number ?? await FindIssuedAsync(record, cancellationToken).ConfigureAwait(false);
                var used = new UsedNumber(sequence, number);
                if (record.Id == NumberingRecord.LegacyId || (isImported && isLegacy?.Invoke(used) is true))
                {
                    legacyCount++;
                    _adoption.MarkLegacy(sequence, number!);
                    used = new UsedNumber(sequence, number: null);
                }

                await DefineAsync(sequence, document, store).ConfigureAwait(false);
                yield return used;
                store.RestoreTenant();
                store.Clear();
            }

            var counts = $"{finalCount:N0} documents, {adoptedCount:N0} to adopt, {legacyCount:N0} legacy numbers";
            _summary.Append(numberer.Settings.Describe(store.Tenant)).Append(": ").AppendLine(counts);
        }
    }

    /// <summary>Streams whole entities, because the rules need them.</summary>
    private IAsyncEnumerable<DocumentEntry> QueryFinalAsync(DocumentStore store) =>
        store.QueryAsync(type =>
        {
            var final = type.QueryEntities(store.Context)
                .Where(entity =>
                    !string.IsNullOrEmpty(EF.Property<string?>(entity, type.NumberProperty))
                    || EF.Property<NumberState>(entity, Columns.State) == NumberState.Pending
                );
            return _sequences is null ? final : DocumentType.InSequencesOrNone(final, [.. _sequences]);
        });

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

    private async Task DefineAsync(string sequence, DocumentEntry document, DocumentStore store)
    {
        var entity = document.Entry.Entity;
        if (_definitions.ContainsKey(sequence) || numberer.Settings.GetRule(entity).GetOptions is not { } getOptions)
        {
            return;
        }

        // The function may query the settings of the document's tenant, and the other context is still reading.
        var own = numberer.OpenStore(numberer.Settings.FindTenant(document) ?? store.Tenant);
        await using var disposal = own.ConfigureAwait(false);
        _definitions[sequence] = getOptions(entity, own.Context);
    }
}
