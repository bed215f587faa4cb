using System.Linq.Expressions;
using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>The queries that every round runs, compiled once for each model.</summary>
/// <remarks>
/// With many sequences, most rounds have a single document. Building these queries for each round would then be
/// costly. They track their results, and ignore the application's query filters.
/// </remarks>
/// <param name="model">The model of the application's context.</param>
/// <param name="ignoresAutoIncludes">See <see cref="AutoIncludes.NeedSeparateQueries"/>.</param>
internal sealed class RoundQueries(IModel model, bool ignoresAutoIncludes)
{
    private const string CacheAnnotation = "Ordo:RoundQueries";
    private const string CacheAnnotationWithoutAutoIncludes = "Ordo:RoundQueriesWithoutAutoIncludes";

    public Func<DbContext, string, IAsyncEnumerable<NumberingBatch>> Batch { get; } =
        EF.CompileAsyncQuery(
            (DbContext context, string sequence) =>
                context.Set<NumberingBatch>().IgnoreQueryFilters().AsTracking().Where(row => row.Sequence == sequence)
        );

    public Dictionary<DocumentType, DocumentQueries> Documents { get; } =
        DocumentType.GetAll(model).ToDictionary(type => type, type => Compile(type, ignoresAutoIncludes));

    public static RoundQueries For(IModel model, bool ignoresAutoIncludes) =>
        model.GetOrAddRuntimeAnnotationValue(
            ignoresAutoIncludes ? CacheAnnotationWithoutAutoIncludes : CacheAnnotation,
            static key => new RoundQueries(key.model, key.ignoresAutoIncludes),
            (model, ignoresAutoIncludes)
        );

    private static DocumentQueries Compile(DocumentType type, bool ignoresAutoIncludes) =>
        typeof(RoundQueries)
            .GetMethod(nameof(CompileFor), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(type.ClrType)
            .CreateDelegate<Func<string, string?, bool, DocumentQueries>>()
            .Invoke(type.DateProperty, type.SeriesProperty, ignoresAutoIncludes);

    private static DocumentQueries CompileFor<TEntity>(
        string dateProperty,
        string? seriesProperty,
        bool ignoresAutoIncludes
    )
        where TEntity : class
    {
        Expression<Func<DbContext, string, IQueryable<PendingRow>>> pending = (context, sequence) =>
            context
                .Set<TEntity>()
                .IgnoreQueryFilters()
                .AsTracking()
                .Where(row => EF.Property<NumberState>(row, Columns.State) == NumberState.Pending)
                .Where(row => EF.Property<string?>(row, Columns.Sequence) == sequence)
                .OrderBy(row => EF.Property<DateOnly?>(row, dateProperty))
                .ThenBy(row => EF.Property<long>(row, Columns.Timestamp))
                .Take(DocumentStore.BatchSize)
                .Select(row => new PendingRow(
                    row,
                    context
                        .Set<NumberingBatch>()
                        .Where(batch => batch.Sequence == sequence && batch.Keys == null)
                        .Select(batch => (long?)batch.Timestamp)
                        .FirstOrDefault()
                ));
        Expression<Func<DbContext, string, string?, IQueryable<TEntity>>> last = (context, sequence, series) =>
            context
                .Set<TEntity>()
                .IgnoreQueryFilters()
                .AsTracking()
                .Where(row => EF.Property<NumberState>(row, Columns.State) == NumberState.Numbered)
                .Where(row => EF.Property<string?>(row, Columns.Sequence) == sequence)
                .Where(row => seriesProperty == null || EF.Property<string?>(row, seriesProperty) == series)
                .OrderByDescending(row => EF.Property<long>(row, Columns.Timestamp))
                .Take(1);
        if (ignoresAutoIncludes)
        {
            (pending, last) = (IgnoreAutoIncludes(pending), IgnoreAutoIncludes(last));
        }

        return new DocumentQueries(EF.CompileAsyncQuery(pending), EF.CompileAsyncQuery(last));
    }

    private static Expression<TQuery> IgnoreAutoIncludes<TQuery>(Expression<TQuery> query)
    {
        var body = Expression.Call(
            typeof(EntityFrameworkQueryableExtensions),
            nameof(EntityFrameworkQueryableExtensions.IgnoreAutoIncludes),
            query.Body.Type.GenericTypeArguments,
            query.Body
        );
        return query.Update(body, query.Parameters);
    }

    /// <param name="Pending">Returns the first batch of a sequence's pending documents.</param>
    /// <param name="Last">Returns the document that was stored last in a sequence and series.</param>
    internal sealed record DocumentQueries(
        Func<DbContext, string, IAsyncEnumerable<PendingRow>> Pending,
        Func<DbContext, string, string?, IAsyncEnumerable<object>> Last
    );

    /// <param name="ClosedBatchTimestamp">Null if the sequence has an open batch, or has never had one.</param>
    internal sealed record PendingRow(object Entity, long? ClosedBatchTimestamp);
}
