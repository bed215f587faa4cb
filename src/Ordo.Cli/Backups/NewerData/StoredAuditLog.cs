using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>Reads the audit log of a state that no member serves.</summary>
internal static class StoredAuditLog
{
    private const int RecordsPerPage = 1000;

    /// <summary>Lazily returns the records, oldest first.</summary>
    public static IEnumerable<AuditRecord> Read(OrdoState state, string actionPrefix = "")
    {
        long? after = null;
        do
        {
            var query = new AuditQuery(ActionPrefix: actionPrefix, After: after);
            var page = state.Audit.ReadPage(Principal.System, query, RecordsPerPage)!;
            foreach (var record in page.Records)
            {
                yield return record;
            }

            after = page.NextAfter;
        } while (after is not null);
    }

    public static string? FindDetail(this AuditRecord record, string name) =>
        record.Details.FirstOrDefault(detail => detail.Name == name).Value;
}
