using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>An entity type with <c>HasOrdoNumber</c>. It maps a <see cref="NumberingRecord"/> to properties.</summary>
internal sealed class DocumentType(IReadOnlyEntityType entityType)
{
    private const string CacheAnnotation = "Ordo:DocumentTypes";

    private readonly MethodInfo _setMethod = typeof(DbContext)
        .GetMethod(nameof(DbContext.Set), Type.EmptyTypes)!
        .MakeGenericMethod(entityType.ClrType);

    public Type ClrType => entityType.ClrType;

    public string NumberProperty { get; } = (string)entityType[OrdoAnnotations.NumberProperty]!;

    public string DateProperty { get; } = (string)entityType[OrdoAnnotations.DateProperty]!;

    public string? SeriesProperty { get; } = (string?)entityType[OrdoAnnotations.SeriesProperty];

    /// <summary>The application's own properties that must agree with Ordo's register.</summary>
    public IReadOnlyList<string> RegisteredProperties =>
        field ??= SeriesProperty is null
            ? [NumberProperty, DateProperty]
            : [NumberProperty, DateProperty, SeriesProperty];

    private IReadOnlyEntityType EntityType => entityType;

    public static bool IsDeclaredBy(IReadOnlyEntityType type) => type[OrdoAnnotations.NumberProperty] is not null;

    public static IReadOnlyList<DocumentType> GetAll(IModel model) =>
        model.GetOrAddRuntimeAnnotationValue(
            CacheAnnotation,
            static model => model!.GetEntityTypes().Where(IsDeclaredBy).Select(type => new DocumentType(type)).ToList(),
            model
        );

    /// <summary>Returns the document type that an entity type is or derives from, or null.</summary>
    public static DocumentType? Find(IEntityType type) =>
        GetAll(type.Model).FirstOrDefault(candidate => candidate.EntityType.IsAssignableFrom(type));

    public bool IsPartOfRecord(string property) =>
        Columns.All.Contains(property) || RegisteredProperties.Contains(property);

    /// <summary>Returns a query for all rows, including those that the application's query filters hide.</summary>
    public IQueryable<object> QueryEntities(DbContext context) =>
        ((IQueryable<object>)_setMethod.Invoke(context, parameters: null)!).IgnoreQueryFilters();

    /// <summary>Returns a query for the row of an entity, which another context may track.</summary>
    public IQueryable<object> QueryRowOf(DbContext context, EntityEntry entry)
    {
        var query = QueryEntities(context);
        foreach (var property in entry.Metadata.FindPrimaryKey()!.Properties)
        {
            var (name, value) = (property.Name, entry.CurrentValues[property]);
            query = query.Where(entity => Equals(EF.Property<object>(entity, name), value));
        }

        return query;
    }

    /// <summary>
    /// Returns a query for the rows that have a number from elsewhere, and have not been adopted yet.
    /// </summary>
    /// <param name="sequences">Leaves out the rows that name another sequence than these. Null for all rows.</param>
    public IQueryable<object> QueryUnadopted(DbContext context, IReadOnlyCollection<string>? sequences = null)
    {
        var query = QueryEntities(context)
            .Where(entity => !string.IsNullOrEmpty(EF.Property<string?>(entity, NumberProperty)))
            .Where(entity =>
                EF.Property<string?>(entity, Columns.Sequence) == null
                || EF.Property<long>(entity, Columns.Timestamp) == NumberingRecord.InitialTimestamp
            );
        return sequences is null ? query : InSequencesOrNone(query, [.. sequences]);
    }

    /// <summary>Selects the rows that name one of the sequences, and those that name none.</summary>
    public static IQueryable<object> InSequencesOrNone(IQueryable<object> query, List<string> sequences) =>
        query.Where(entity =>
            EF.Property<string?>(entity, Columns.Sequence) == null
            || sequences.Contains(EF.Property<string>(entity, Columns.Sequence))
        );

    /// <inheritdoc cref="QueryEntities"/>
    public IQueryable<NumberingRecord> QueryRecords(DbContext context) =>
        QueryEntities(context)
            .Select(entity => new NumberingRecord
            {
                State = EF.Property<NumberState>(entity, Columns.State),
                Sequence = EF.Property<string?>(entity, Columns.Sequence),
                Key = EF.Property<Guid?>(entity, Columns.Key),
                Timestamp = EF.Property<long>(entity, Columns.Timestamp),
                Error = EF.Property<string?>(entity, Columns.Error),
                Id = EF.Property<long?>(entity, Columns.Id),
                Tenant = EF.Property<string?>(entity, Columns.Tenant),
                Number = EF.Property<string?>(entity, NumberProperty),
                Date = EF.Property<DateOnly?>(entity, DateProperty),
                Series = SeriesProperty == null ? null : EF.Property<string?>(entity, SeriesProperty),
            });

    public NumberingRecord Read(PropertyValues values) =>
        new()
        {
            State = (NumberState)values[Columns.State]!,
            Sequence = (string?)values[Columns.Sequence],
            Key = (Guid?)values[Columns.Key],
            Timestamp = (long)values[Columns.Timestamp]!,
            Error = (string?)values[Columns.Error],
            Id = (long?)values[Columns.Id],
            Tenant = (string?)values[Columns.Tenant],
            Number = values[NumberProperty] is string { Length: > 0 } number ? number : null,
            Date = (DateOnly?)values[DateProperty],
            Series = SeriesProperty is null ? null : (string?)values[SeriesProperty],
        };

    public void Write(PropertyValues values, NumberingRecord record)
    {
        values[Columns.State] = record.State;
        values[Columns.Sequence] = record.Sequence;
        values[Columns.Key] = record.Key;
        values[Columns.Timestamp] = record.Timestamp;
        values[Columns.Error] = record.Error;
        values[Columns.Id] = record.Id;
        values[Columns.Tenant] = record.Tenant;
        values[NumberProperty] = record.Number;
        values[DateProperty] = record.Date;
        if (SeriesProperty is not null)
        {
            values[SeriesProperty] = record.Series;
        }
    }
}
