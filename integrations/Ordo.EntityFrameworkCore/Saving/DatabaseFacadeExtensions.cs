using System.Transactions;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Ordo.EntityFrameworkCore;

internal static class DatabaseFacadeExtensions
{
    /// <summary>Returns the ID of the explicit transaction, or the ambient transaction, or null.</summary>
    public static object? FindTransaction(this DatabaseFacade database) =>
        (object?)database.CurrentTransaction?.TransactionId ?? database.GetEnlistedTransaction() ?? Transaction.Current;
}
