using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Ordo.EntityFrameworkCore;

/// <summary>Decides what a save does with one document, and rejects a change that could cause a gap.</summary>
internal sealed class DocumentChange(DocumentEntry document, Numberer numberer)
{
    private const int MinYear = 2001;
    private const int MaxYear = 2099;

    private readonly DocumentRule _rule = numberer.Settings.GetRule(document.Entry.Entity);

    /// <summary>Whether the application has called <c>RetryNumbering</c> or <c>RequestNewNumber</c>.</summary>
    private readonly bool _isRetryRequested =
        document.Original.State == NumberState.Rejected && document.Current.State == NumberState.Pending;

    private readonly bool _isAttached = document.IsAttached;

    public DocumentEntry Document => document;

    /// <summary>Whether the row must be read first, because it is unknown or changes in the background.</summary>
    /// <remarks>A loaded draft is not read again. If another process has saved it, this save must conflict.</remarks>
    public bool NeedsStoredValues =>
        Entry.State != EntityState.Added
        && (
            _isAttached
            || document.Original
                is { State: NumberState.Pending or NumberState.Rejected }
                    or { State: NumberState.Numbered, IsUnadopted: true }
        );

    private EntityEntry Entry => document.Entry;

    /// <summary>Bases the change on the current row. The application's edits and concurrency tokens remain.</summary>
    /// <param name="stored">The row, or null if it does not exist. EF Core then reports a concurrency conflict.</param>
    public void UseStoredValues(PropertyValues? stored)
    {
        if (stored is null || ConflictsWith(document.Type.Read(stored)))
        {
            return;
        }

        foreach (var property in Entry.Properties)
        {
            var name = property.Metadata.Name;
            var identifiesRow = property.Metadata.IsKey() || property.Metadata.IsConcurrencyToken;
            if (!document.Type.IsPartOfRecord(name) && (!_isAttached || identifiesRow))
            {
                continue;
            }

            if (property.IsModified)
            {
                property.OriginalValue = stored[name];
            }
            else
            {
                DocumentEntry.SetStoredValue(property, stored[name]);
            }
        }
    }

    /// <summary>Validates the change, and corrects the numbering properties of the entity.</summary>
    /// <returns>Whether the document must be submitted, because it has become final or was corrected.</returns>
    /// <exception cref="InvalidOperationException">The change is not allowed.</exception>
    public bool Prepare()
    {
        var current = document.Current;
        var saved =
            Entry.State == EntityState.Added
                ? new NumberingRecord { Timestamp = current.Timestamp & ~DocumentEntry.UnsavedFlag }
                : document.Original;
        if (Entry.State == EntityState.Deleted)
        {
            var isImport = saved is { State: NumberState.Numbered, IsUnadopted: true };
            Require(
                saved.IsDraft || isImport,
                "A final document cannot be deleted. Once it is numbered, issue a credit note."
            );
            return false;
        }

        if (Entry.State == EntityState.Added && current is { State: NumberState.Numbered, Id: null })
        {
            PrepareImport(current);
            return false;
        }

        // An entity that was read before it got its number lacks that number, which is not an attempt to remove it.
        var lacksNumber = current.Number is null && (_isAttached || current.State != NumberState.Numbered);
        Require(
            current.Number == saved.Number || lacksNumber,
            $"Only Ordo sets {document.Type.NumberProperty}. Leave it unchanged."
        );

        var edited = saved with { Date = current.Date, Series = current.Series };
        if (ReturnsToDraft(saved))
        {
            // It keeps its key and its sequence, so that a reconciliation finds a number that a late request has taken.
            saved = saved with { State = NumberState.Draft, Error = null };
            edited = edited with { State = NumberState.Draft, Error = null };
        }

        var request = saved.IsDraft ? null : PrepareFinal(saved, edited, current.Key);
        if (saved.IsDraft)
        {
            // The entity keeps the key from a save that has failed. If that save has committed after all, the unique
            // index on the key keeps this one from inserting the document again.
            edited = edited with { Key = current.Key ?? saved.Key ?? Guid.NewGuid() };
            request = IsFinal(Entry.Entity) ? edited with { Sequence = GetSequence(Entry.Entity) } : null;
        }

        if (request is not null)
        {
            request = request with { Tenant = GetTenant() };
            Validate(request);
        }

        document.Write(request ?? edited with { Timestamp = GetTimestampAfterEdit(saved) });
        return request is not null;
    }

    /// <summary>
    /// Until a document has its number, every edit changes its concurrency token. Any property may decide on its
    /// sequence, make it final, or be part of its hash. A pending document keeps its age.
    /// </summary>
    private long GetTimestampAfterEdit(NumberingRecord saved) =>
        saved switch
        {
            { Number: not null } => saved.Timestamp,
            { IsDraft: true } when Entry.State == EntityState.Added => saved.Timestamp,
            _ => saved.Timestamp + 1,
        };

    /// <summary>Completes an entity that <c>AddWithExistingNumber</c> has marked.</summary>
    /// <remarks>
    /// With the sequence in the row, the unique index keeps any other document from getting the same number. That also
    /// holds in an instance that has already checked the sequence, and does not know of the import.
    /// </remarks>
    private void PrepareImport(NumberingRecord current)
    {
        Require(current.Number is not null, $"Set {document.Type.NumberProperty} to the number that it already has.");
        var sequence = GetSequence(Entry.Entity);
        document.Write(
            current with
            {
                Sequence = sequence,
                Tenant = GetTenant(),
                Timestamp = NumberingRecord.InitialTimestamp,
            }
        );
        numberer.Sequences.Forget(sequence);
    }

    /// <remarks>A rejected document with an ID has been issued a number, which deleting the draft would lose.</remarks>
    private bool ReturnsToDraft(NumberingRecord saved) =>
        saved is { State: NumberState.Rejected, Id: null }
        && !IsFinal(Entry.Entity)
        && IsFinal(EntityCopy.FromOriginalValues(Entry));

    private string? GetTenant()
    {
        if (!numberer.Settings.UsesTenants)
        {
            return null;
        }

        var tenant = _rule.GetTenant is { } getTenant
            ? getTenant(Entry)
            : numberer.Settings.GetTenantOfTables(Entry.Context);
        Require(
            tenant is { Length: > 0 and <= NumberingRecord.MaxNameLength },
            $"Its tenant '{tenant}' must have 1 to {NumberingRecord.MaxNameLength} characters."
        );
        return tenant;
    }

    private NumberingRecord? PrepareFinal(NumberingRecord saved, NumberingRecord edited, Guid? currentKey)
    {
        // The rules are also applied to the saved values, so that old documents stay editable if the rules change.
        Require(
            IsFinal(Entry.Entity) || !IsFinal(EntityCopy.FromOriginalValues(Entry)),
            "A final document cannot become a draft again, unless it was rejected without a number. Once it is "
                + "numbered, issue a credit note."
        );
        var sequence = GetSequence(Entry.Entity);
        var isRetry = _isRetryRequested && saved.State == NumberState.Rejected;
        var changesSequence =
            sequence != saved.Sequence && (isRetry || sequence != GetSequence(EntityCopy.FromOriginalValues(Entry)));
        if (!changesSequence && edited == saved)
        {
            Require(
                saved is not { State: NumberState.Pending, Tenant: not null }
                    || _rule.GetTenant is null
                    || _rule.GetTenant(Entry) == saved.Tenant,
                "It is waiting for its number, so its tenant cannot change."
            );
            return isRetry ? saved with { Key = currentKey, Id = currentKey == saved.Key ? saved.Id : null } : null;
        }

        Require(
            saved.Number is null,
            $"It has the number {saved.Number}, so its sequence, series and date cannot change."
        );
        Require(
            saved.State == NumberState.Rejected,
            "It is waiting for its number. Its sequence, series and date can be corrected only if it is rejected."
        );

        // A key is unique in its whole sequence, so another date or series cannot produce a second number.
        var key = isRetry ? currentKey : saved.Key;
        Require(
            !changesSequence || saved.Id is null || key != saved.Key,
            $"It has been issued a number of '{saved.Sequence}'. Void that number, and call RequestNewNumber()."
        );
        return edited with { Sequence = changesSequence ? sequence : saved.Sequence, Key = key, Id = null };
    }

    /// <summary>Rejects a request that can never succeed, before the commit makes the document permanent.</summary>
    private void Validate(NumberingRecord request)
    {
        Require(
            request.Date is { Year: >= MinYear and <= MaxYear },
            $"Set {document.Type.DateProperty} to a date from {MinYear} to {MaxYear}."
        );
        try
        {
            _ = NumberRequest.GetSequence(numberer.Client, request);
        }
        catch (ArgumentException error)
        {
            throw CreateError(error.Message);
        }

        // A key that the database has yet to generate reads as 0. All new tenants would then share one sequence.
        foreach (
            var property in Entry.Properties.Where(property => property.IsTemporary && property.Metadata.IsForeignKey())
        )
        {
            var withTemporaryValue = Entry.CurrentValues.Clone();
            var withoutValue = Entry.CurrentValues.Clone();
            withoutValue[property.Metadata] = property.Metadata.Sentinel;
            Require(
                GetSequence(EntityCopy.FromValues(Entry, withTemporaryValue))
                    == GetSequence(EntityCopy.FromValues(Entry, withoutValue)),
                $"Its sequence depends on {property.Metadata.Name}, which the database has not generated yet. Save "
                    + "the related entity first."
            );
        }
    }

    private bool ConflictsWith(NumberingRecord stored)
    {
        // Such an entity could overwrite the hash, or edit what it covers.
        var predatesChaining = _rule.Chain is not null && stored.Number is not null && document.Current.Number is null;

        // The finalization was rolled back, or someone else has moved the document.
        var hasOtherRequest = stored.Key != document.Original.Key || stored.Sequence != document.Original.Sequence;
        return predatesChaining || (!_isAttached && hasOtherRequest);
    }

    private bool IsFinal(object entity) => _rule.IsFinal?.Invoke(entity) ?? true;

    private string GetSequence(object entity) => _rule.GetSequence!(entity, Entry.Context);

    private void Require(bool condition, string explanation)
    {
        if (!condition)
        {
            throw CreateError(explanation);
        }
    }

    private InvalidOperationException CreateError(string explanation) =>
        new($"Cannot save this {Entry.Metadata.DisplayName()}. {explanation}");
}
