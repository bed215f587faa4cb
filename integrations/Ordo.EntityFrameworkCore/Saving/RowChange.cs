using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>The values of a document's row before and after one transaction, by <see cref="RowValue.Path"/>.</summary>
/// <param name="Before">Null if this instance has not run that transaction.</param>
internal sealed record RowChange(
    IReadOnlyDictionary<string, object?>? Before,
    IReadOnlyDictionary<string, object?> After
)
{
    public static RowChange FromStored(DocumentEntry document) => new(Before: null, Capture(document));

    public static IReadOnlyDictionary<string, object?> Capture(DocumentEntry document) =>
        RowValue
            .ListAll(document.Entry)
            .ToDictionary(
                value => value.Path,
                value => value.Property?.GetValueComparer().Snapshot(value.Value) ?? value.Value,
                StringComparer.Ordinal
            );

    /// <summary>Copies the change to the application's entity, which can then be edited and saved again.</summary>
    /// <remarks>
    /// Besides the number, the transaction can have changed a row version, a computed column, or whatever a callback
    /// sets. The entity gets the new concurrency tokens only if it then has every change to its row. Otherwise, it
    /// keeps its old tokens, so that its next save conflicts instead of overwriting a change that it has never seen.
    /// </remarks>
    public void ApplyTo(DocumentEntry document)
    {
        var isTracked = document.Entry.State != EntityState.Detached;
        var values = RowValue.ListAll(document.Entry);
        var getsAllChanges = Before is null
            ? !values.Exists(value => value.IsEdited)
            : values.Where(IsOwnToken).All(token => token.IsEqualTo(Before.GetValueOrDefault(token.Path)));

        List<RowValue> tokens = [];
        foreach (var value in values)
        {
            if (document.Type.IsPartOfRecord(value.Path))
            {
                Copy(value);
            }
            else if (!HasChanged(value, isTracked) || (!isTracked && value.Property?.IsShadowProperty() == true))
            {
                continue;
            }
            else if (value.Entry is null || !After.ContainsKey(value.Path) || (Before is null && value.IsEdited))
            {
                getsAllChanges = false;
            }
            else if (IsOwnToken(value))
            {
                tokens.Add(value);
            }
            else
            {
                Copy(value);
            }
        }

        if (getsAllChanges)
        {
            tokens.ForEach(Copy);
        }

        bool IsOwnToken(RowValue value) =>
            value.Property is { IsConcurrencyToken: true } && !document.Type.IsPartOfRecord(value.Path);

        void Copy(RowValue value)
        {
            if (isTracked)
            {
                DocumentEntry.SetStoredValue(value.Entry!, After[value.Path]);
            }
            else
            {
                value.Entry!.CurrentValue = After[value.Path];
            }
        }
    }

    /// <remarks>
    /// Without the earlier row, compare with the entity's saved value. Unsaved edits therefore remain.
    /// </remarks>
    private bool HasChanged(RowValue value, bool isTracked)
    {
        var saved = isTracked && value.Entry is { } entry ? entry.OriginalValue : value.Value;
        var earlier = Before is null ? saved : Before.GetValueOrDefault(value.Path);
        return !(value with { Value = earlier }).IsEqualTo(After.GetValueOrDefault(value.Path));
    }
}
