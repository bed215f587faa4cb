using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Shop;

/// <summary>Reads and writes invoices and credit notes. Pass a transaction for writes.</summary>
internal sealed class DocumentRepository(SqliteConnection connection, SqliteTransaction? transaction)
{
    private const string SelectDocumentsSql =
        "SELECT number, date, order_id, customer, cents, credited_invoice FROM documents";

    /// <summary>Returns an order's invoice or credit note, or null if there is none.</summary>
    public Document? FindByOrderId(string orderId, bool isCreditNote) =>
        QueryDocuments(
                $"{SelectDocumentsSql} WHERE order_id = $order AND (credited_invoice IS NOT NULL) = $isCreditNote",
                ("$order", orderId),
                ("$isCreditNote", isCreditNote)
            )
            .SingleOrDefault();

    /// <summary>
    /// Records that an order was abandoned. Without this record, a late retry could get an invoice after the
    /// idempotency key has expired.
    /// </summary>
    public void MarkOrderAbandoned(string orderId)
    {
        using var command = CreateCommand(
            "INSERT OR IGNORE INTO abandoned_orders VALUES ($order)",
            ("$order", orderId)
        );
        command.ExecuteNonQuery();
    }

    public bool IsOrderAbandoned(string orderId)
    {
        using var command = CreateCommand(
            "SELECT EXISTS (SELECT 1 FROM abandoned_orders WHERE order_id = $order)",
            ("$order", orderId)
        );
        return (long)command.ExecuteScalar()! == 1;
    }

    public IReadOnlyList<Document> GetAll() => QueryDocuments($"{SelectDocumentsSql} ORDER BY rowid");

    public Document Add(
        (string Number, DateOnly Date) issued,
        string orderId,
        string customer,
        long cents,
        string? creditedInvoice
    )
    {
        using var command = CreateCommand(
            "INSERT INTO documents VALUES ($number, $date, $order, $customer, $cents, $creditedInvoice)",
            ("$number", issued.Number),
            ("$date", issued.Date.ToString("O", CultureInfo.InvariantCulture)),
            ("$order", orderId),
            ("$customer", customer),
            ("$cents", cents),
            ("$creditedInvoice", (object?)creditedInvoice ?? DBNull.Value)
        );
        command.ExecuteNonQuery();
        return new Document(issued.Number, issued.Date, orderId, customer, cents, creditedInvoice);
    }

    private List<Document> QueryDocuments(string sql, params (string Name, object Value)[] parameters)
    {
        using var command = CreateCommand(sql, parameters);
        using var reader = command.ExecuteReader();
        var documents = new List<Document>();
        while (reader.Read())
        {
            documents.Add(
                new Document(
                    reader.GetString(0),
                    DateOnly.ParseExact(reader.GetString(1), "O", CultureInfo.InvariantCulture),
                    reader.GetString(2),
                    reader.GetString(3),
                    reader.GetInt64(4),
                    reader.IsDBNull(5) ? null : reader.GetString(5)
                )
            );
        }

        return documents;
    }

    private SqliteCommand CreateCommand(string sql, params (string Name, object Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
#pragma warning disable CA2100 // The SQL is constant, and all external values are parameters.
        command.CommandText = sql;
#pragma warning restore CA2100
        foreach (var (name, value) in parameters)
        {
            command.Parameters.AddWithValue(name, value);
        }

        return command;
    }
}
