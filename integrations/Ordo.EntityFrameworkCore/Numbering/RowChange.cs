namespace Ordo.EntityFrameworkCore;

/// <summary>The values of a document's properties before and after one transaction, by name.</summary>
internal sealed record RowChange(
    IReadOnlyDictionary<string, object?> Before,
    IReadOnlyDictionary<string, object?> After
)
{
    public static IReadOnlyDictionary<string, object?> Capture(DocumentEntry document) =>
        document.Entry.Properties.ToDictionary(
            property => property.Metadata.Name,
            property => property.Metadata.GetValueComparer().Snapshot(property.CurrentValue),
            StringComparer.Ordinal
        );
}
