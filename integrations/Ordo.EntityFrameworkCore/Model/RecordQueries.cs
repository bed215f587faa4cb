using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>Queries the numbering records of all document types of a context. Several can share a sequence.</summary>
internal static class RecordQueries
{
    /// <summary>Runs a query for each document type in turn, and streams the results.</summary>
    public static IAsyncEnumerable<T> QueryRecordsAsync<T>(
        this DbContext context,
        Func<IQueryable<NumberingRecord>, IQueryable<T>> query
    )
    {
        var types = DocumentType.GetAll(context.Model);
        if (types.Count == 0)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no documents. Call HasOrdoNumber() in its OnModelCreating()."
            );
        }

        return types.ToAsyncEnumerable().SelectMany(type => query(type.QueryRecords(context)).AsAsyncEnumerable());
    }

    public static async Task<bool> AnyRecordAsync(
        this DbContext context,
        Expression<Func<NumberingRecord, bool>> predicate,
        CancellationToken cancellationToken
    )
    {
        foreach (var type in DocumentType.GetAll(context.Model))
        {
            if (await type.QueryRecords(context).AnyAsync(predicate, cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }
}
