namespace Ordo.EntityFrameworkCore;

/// <summary>The names of the annotations in which <c>HasOrdoNumber</c> stores its arguments.</summary>
/// <remarks>
/// The values are names instead of delegates, because migrations and compiled models write annotations as source code.
/// </remarks>
internal static class OrdoAnnotations
{
    /// <summary>Marks a model while it is being built, if its context has called <c>UseOrdo</c>.</summary>
    public const string IsEnabled = "Ordo:IsEnabled";

    public const string NumberProperty = "Ordo:NumberProperty";
    public const string DateProperty = "Ordo:DateProperty";
    public const string SeriesProperty = "Ordo:SeriesProperty";
}
