using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Ordo.EntityFrameworkCore;

/// <summary>A document in the change tracker of a context.</summary>
internal sealed class DocumentEntry(EntityEntry entry, DocumentType type)
{
    /// <summary>Makes a generated timestamp negative until it is saved. An attached entity gets one too.</summary>
    public const long UnsavedFlag = long.MinValue;

    public EntityEntry Entry => entry;

    public DocumentType Type => type;

    /// <summary>The record as the context last read or saved it.</summary>
    public NumberingRecord Original => type.Read(entry.OriginalValues);

    public NumberingRecord Current => type.Read(entry.CurrentValues);

    /// <summary>The idempotency key. An imported row has none.</summary>
    public Guid Key => (Guid)entry.CurrentValues[Columns.Key]!;

    /// <summary>Whether the entity was attached instead of loaded, so that its shadow properties are unknown.</summary>
    public bool IsAttached =>
        entry.State != EntityState.Added && entry.OriginalValues[Columns.Timestamp] is long and <= 0;

    /// <summary>Returns null if the entity is not a document.</summary>
    public static DocumentEntry? TryCreate(EntityEntry entry) =>
        DocumentType.Find(entry.Metadata) is { } type ? new DocumentEntry(entry, type) : null;

    /// <summary>Returns the primary key as the database stores it. The parts are separated by commas.</summary>
    public string FormatPrimaryKey() =>
        string.Join(
            ',',
            entry.Metadata.FindPrimaryKey()!.Properties.Select(key => FormatStoredValue(entry.Property(key)))
        );

    /// <summary>Returns the invariant text of a property's value after its value converter, or null.</summary>
    public static string? FormatStoredValue(PropertyEntry property)
    {
        var value = property.CurrentValue;
        return (property.Metadata.GetValueConverter()?.ConvertToProvider(value) ?? value) switch
        {
            null => null,
            byte[] bytes => Convert.ToHexString(bytes),
            var other => Convert.ToString(other, CultureInfo.InvariantCulture),
        };
    }

    /// <summary>Sets the record for the next save, which succeeds only if the row still has its timestamp.</summary>
    public void Write(NumberingRecord record) => type.Write(entry.CurrentValues, record);

    /// <summary>Gives a property the value that the database has, without making it an unsaved change.</summary>
    public static void SetStoredValue(PropertyEntry property, object? value)
    {
        property.OriginalValue = value;
        property.CurrentValue = value;
        property.IsModified = false;
    }
}
