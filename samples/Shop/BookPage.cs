using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Shop;

/// <summary>The documents in the database, within a transaction when something is written.</summary>
internal sealed class BookPage(SqliteConnection connection, SqliteTransaction? transaction)
{
    private const string Columns = "SELECT number, date, order_id, customer, cents, takes_back FROM documents";

    /// <summary>The invoice of an order, or the credit note that takes it back.</summary>
    public Document? Find(string orderId, bool isCredit) =>
        Read(
                $"{Columns} WHERE order_id = $order AND (takes_back IS NOT NULL) = $credit",
                ("$order", orderId),
                ("$credit", isCredit)
            )
            .SingleOrDefault();

    /// <summary>
    /// Keys are forgotten after a while; who gave an order up should not be surprised by its invoice then.
    /// </summary>
    public void GiveUp(string orderId)
    {
        using var command = Command("INSERT OR IGNORE INTO given_up VALUES ($order)", ("$order", orderId));
        command.ExecuteNonQuery();
    }

    public bool IsGivenUp(string orderId)
    {
        using var command = Command(
            "SELECT EXISTS (SELECT 1 FROM given_up WHERE order_id = $order)",
            ("$order", orderId)
        );
        return (long)command.ExecuteScalar()! == 1;
    }

    public IReadOnlyList<Document> All() => Read($"{Columns} ORDER BY rowid");

    public Document Add(
        (string Number, DateOnly Date) given,
        string orderId,
        string customer,
        long cents,
        string? takesBack
    )
    {
        using var command = Command(
            "INSERT INTO documents VALUES ($number, $date, $order, $customer, $cents, $takesBack)",
            ("$number", given.Number),
            ("$date", given.Date.ToString("O", CultureInfo.InvariantCulture)),
            ("$order", orderId),
            ("$customer", customer),
            ("$cents", cents),
            ("$takesBack", (object?)takesBack ?? DBNull.Value)
        );
        command.ExecuteNonQuery();
        return new Document(given.Number, given.Date, orderId, customer, cents, takesBack);
    }

    private List<Document> Read(string sql, params (string Name, object Value)[] values)
    {
        using var command = Command(sql, values);
        using var row = command.ExecuteReader();
        var documents = new List<Document>();
        while (row.Read())
        {
            documents.Add(
                new Document(
                    row.GetString(0),
                    DateOnly.ParseExact(row.GetString(1), "O", CultureInfo.InvariantCulture),
                    row.GetString(2),
                    row.GetString(3),
                    row.GetInt64(4),
                    row.IsDBNull(5) ? null : row.GetString(5)
                )
            );
        }

        return documents;
    }

    private SqliteCommand Command(string sql, params (string Name, object Value)[] values)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
#pragma warning disable CA2100 // Every text is a constant of this file; what comes from outside is a parameter.
        command.CommandText = sql;
#pragma warning restore CA2100
        foreach (var (name, value) in values)
        {
            command.Parameters.AddWithValue(name, value);
        }

        return command;
    }
}
