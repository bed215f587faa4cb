using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Primitives;
using Ordo.Server.Features;
using Ordo.Server.Json;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Audit;

/// <summary>Formats audit records and register entries as single lines that are safe to print in a terminal.</summary>
/// <remarks>The columns have fixed widths, because millions of lines may be printed as they arrive.</remarks>
internal static class AuditText
{
    public const string EntryHeader =
        "number            date        kind      time                      user         details";

    public static string Format(Proto.AuditRecord record)
    {
        var time = JsonOutput.FormatTime(record.Time.ToDateTimeOffset());
        var name = record.Name.Length > 0 ? AuditSummary.QuoteIfAmbiguous(record.Name) : "-";
        var details = FormatDetails(
            record
                .Details.Select(detail => (detail.Key, (string?)detail.Value))
                .Prepend(("issuer", record.HasIssuer ? record.Issuer : null))
                .Prepend(("subject", record.HasSubject ? record.Subject : null))
        );
        return LineSanitizer.Sanitize($"{time}  {record.User, -11}  {record.Action, -16}  {name}  {details}".TrimEnd());
    }

    /// <summary>For a void number, the time, user and reason are those of the void.</summary>
    public static string Format(RegisterEntry entry)
    {
        var isVoid = entry.Kind == NumberKind.Void;
        var time = JsonOutput.FormatTime(isVoid ? entry.VoidedAt : entry.CreatedAt);
        var user = isVoid
            ? AuditSummary.FormatPerson(entry.VoidedBy, entry.VoidedBySubject)
            : AuditSummary.FormatPerson(entry.CreatedBy, entry.CreatedBySubject);
        var date = JsonOutput.FormatDate(entry.Date) ?? "-";
        var kind = ApiJson.GetName(entry.Kind);
        var details = FormatDetails([
            ("through", entry.LastNumber),
            ("key", entry.IdempotencyKey),
            ("reference", entry.Reference),
            ("reason", entry.VoidReason ?? entry.Reason),
            ("createdBy", isVoid && entry.Date is null ? entry.CreatedBy : null),
            ("createdBySubject", isVoid ? entry.CreatedBySubject : null),
            ("earlierReason", isVoid ? entry.Reason : null),
        ]);
        var line = $"{entry.Number, -16}  {date, -10}  {kind, -8}  {time}  {user, -11}  {details}";
        return LineSanitizer.Sanitize(line.TrimEnd());
    }

    private static string FormatDetails(IEnumerable<(string Name, string? Value)> details) =>
        string.Join(
            ' ',
            details
                .Where(detail => detail.Value is not null)
                .Select(detail => $"{detail.Name}={AuditSummary.QuoteIfAmbiguous(detail.Value!)}")
        );
}
