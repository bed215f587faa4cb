namespace Ordo.EntityFrameworkCore;

/// <summary>The values of a document's properties before and after one transaction, by name.</summary>
/// <param name="Before">Null if this instance has not run that transaction.</param>
/// <param name="IsComplete">False if a callback may have changed an owned entity or a complex property too.</param>
internal sealed record RowChange(
    IReadOnlyDictionary<string, object?>? Before,
    IReadOnlyDictionary<string, object?> After,
    bool IsComplete
)
{
    public static RowChange FromStored(DocumentEntry document) =>
        new(Before: null, Capture(document), CanCaptureAll(document));

    public static bool CanCaptureAll(DocumentEntry document) =>
        !document.Entry.Metadata.GetComplexProperties().Any()
        && !document.Entry.Metadata.GetNavigations().Any(navigation => navigation.ForeignKey.IsOwnership);

    public static IReadOnlyDictionary<string, object?> Capture(DocumentEntry document) =>
        document.Entry.Properties.ToDictionary(
            property => property.Metadata.Name,
            property => property.Metadata.GetValueComparer().Snapshot(property.CurrentValue),
            StringComparer.Ordinal
        );
}
