using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>Completes the rows that are older than <c>HasOrdoNumber</c>.</summary>
internal sealed class Adoption(Numberer numberer, TenantList tenants)
{
    /// <summary>This is above the column's default, and far below the timestamp of any new document.</summary>
    private const long FirstTimestamp = NumberingRecord.InitialTimestamp + 1;

    /// <summary>It includes rows that are already adopted, so a new plan continues an interrupted order.</summary>
    private readonly Dictionary<(string? Tenant, string Sequence, string Number), DateOnly?> _dates = [];
    private readonly Dictionary<(string? Database, string? Table, string Row), string> _sequences = [];
    private readonly HashSet<(string Sequence, string Number)> _legacyNumbers = [];

    /// <summary>The sequences whose unadopted rows already name them.</summary>
    private readonly HashSet<(string? Tenant, string Sequence)> _namedSequences = [];

    /// <summary>Adds an imported document to the plan, and returns its sequence.</summary>
    public string Add(string? tenant, DocumentEntry document)
    {
        var record = document.Original;
        var sequence = record.Sequence ?? GetSequence(document);
        if (!_dates.TryAdd((tenant, sequence, record.Number!), record.Date))
        {
            throw new InvalidOperationException(
                $"Two documents of '{sequence}' have the number {record.Number}. Separate them in UseSequence()."
            );
        }

        if (record is { IsUnadopted: true, Sequence: not null })
        {
            _namedSequences.Add((tenant, sequence));
        }

        return sequence;
    }

    public void MarkLegacy(string sequence, string number) => _legacyNumbers.Add((sequence, number));

    public async Task ApplyAsync(CancellationToken cancellationToken)
    {
        // Comparing the lengths puts 9 before 10.
        var timestamps = _dates
            .OrderBy(pair => (pair.Value, pair.Key.Number.Length))
            .ThenBy(pair => pair.Key.Number, StringComparer.Ordinal)
            .Select(pair => (pair.Key.Sequence, pair.Key.Number))
            .Distinct()
            .Index()
            .ToDictionary(pair => pair.Item, pair => FirstTimestamp + pair.Index);
        await tenants.ForEachAsync(AdoptAllAsync).ConfigureAwait(false);

        async Task AdoptAllAsync(DocumentStore store)
        {
            var named = _namedSequences.Where(pair => pair.Tenant == store.Tenant).Select(pair => pair.Sequence);
            foreach (var sequence in named.Append(null))
            {
                while (await LoadPageAsync(store, sequence, cancellationToken).ConfigureAwait(false) is [_, ..] page)
                {
                    page.ForEach(document => document.Write(Adopt(document, timestamps)));
                    await store.WriteAsync(cancellationToken).ConfigureAwait(false);
                    store.Clear();
                }
            }
        }
    }

    /// <param name="sequence">Null for the rows that name no sequence. These include drafts that lack a key.</param>
    private static ValueTask<List<DocumentEntry>> LoadPageAsync(
        DocumentStore store,
        string? sequence,
        CancellationToken cancellationToken
    ) =>
        store
            .QueryAsync(type =>
                type.QueryEntities(store.Context)
                    .Where(entity => EF.Property<string?>(entity, Columns.Sequence) == sequence)
                    .Where(entity =>
                        sequence == null
                        || EF.Property<long>(entity, Columns.Timestamp) == NumberingRecord.InitialTimestamp
                    )
                    .Where(entity =>
                        EF.Property<Guid?>(entity, Columns.Key) == null
                        || !string.IsNullOrEmpty(EF.Property<string?>(entity, type.NumberProperty))
                    )
                    .OrderBy(entity => EF.Property<string?>(entity, Columns.Sequence))
                    .Take(DocumentStore.BatchSize)
            )
            .ToListAsync(cancellationToken);

    private NumberingRecord Adopt(DocumentEntry document, Dictionary<(string Sequence, string Number), long> timestamps)
    {
        var record = document.Original;
        if (record.Number is null)
        {
            return record with { Key = Guid.NewGuid() };
        }

        var sequence = record.Sequence ?? GetSequence(document);
        if (!timestamps.TryGetValue((sequence, record.Number), out var timestamp))
        {
            throw new InvalidOperationException(
                $"{record.Number} of '{sequence}' is newer than the plan. Stop what has issued it, and plan again."
            );
        }

        return record with
        {
            State = NumberState.Numbered,
            Sequence = sequence,
            Tenant = numberer.Settings.FindTenant(document),
            Timestamp = timestamp,
            Id = _legacyNumbers.Contains((sequence, record.Number)) ? NumberingRecord.LegacyId : null,
        };
    }

    /// <summary>Query filters are ignored, so a rule that reads the context could claim another tenant's row.</summary>
    public string GetSequence(DocumentEntry document)
    {
        var (entry, record) = (document.Entry, document.Original);
        var rule = numberer.Settings.GetRule(entry.Entity);
        if (rule.SequenceUsesContext && numberer.Settings.HasSharedTables)
        {
            throw new InvalidOperationException(
                $"The sequence of the document {record.Number} depends on the context, which has no tenant here. In "
                    + "UseSequence(), take the tenant from the document."
            );
        }

        var sequence = rule.GetSequence!(entry.Entity, entry.Context);
        var primaryKey = entry.Metadata.FindPrimaryKey()!.Properties.Select(property => entry.CurrentValues[property]);
        var row = (
            entry.Context.Database.GetConnectionString(),
            entry.Metadata.GetSchemaQualifiedTableName(),
            string.Join(',', primaryKey.Append(record.Number).Append(record.Date))
        );
        if (!_sequences.TryAdd(row, sequence) && _sequences[row] != sequence)
        {
            throw new InvalidOperationException(
                $"The document {record.Number} belongs to '{_sequences[row]}' or to '{sequence}', depending on the "
                    + "context. In UseSequence(), take the tenant from the document."
            );
        }

        return sequence;
    }
}
