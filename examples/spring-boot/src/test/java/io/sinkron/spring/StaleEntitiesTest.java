package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Sinkron;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.DiscriminatorColumn;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinColumns;
import jakarta.persistence.JoinTable;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.annotations.DynamicUpdate;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.annotations.NotFound;
import org.hibernate.annotations.NotFoundAction;
import org.hibernate.annotations.OptimisticLock;
import org.hibernate.annotations.OptimisticLockType;
import org.hibernate.annotations.OptimisticLocking;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.hibernate.type.SqlTypes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Locked methods whose entities, or whose snapshot, are older than the lock. Subclasses use other databases than H2. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
class StaleEntitiesTest {
    private final AtomicInteger statements = new AtomicInteger();
    private final HikariDataSource pool = new HikariDataSource();
    private EntityManagerFactory entities;
    private Sinkron node;
    private ConfigurableApplicationContext app;
    EntityManager database;
    Locked locked;
    long id;

    @Entity(name = "wallet")
    static class Wallet {
        @Id
        long id;

        long cents;
        String note;
        Instant changed;
        LocalTime opens;

        @Column(precision = 10, scale = 2)
        BigDecimal fee;

        @Embedded
        Audit audit;

        @Convert(converter = MottoConverter.class)
        Motto motto;

        @ManyToOne(fetch = FetchType.LAZY)
        Wallet sponsor;

        @ElementCollection
        List<String> tags = new ArrayList<>();

        @ElementCollection
        @OrderColumn
        List<String> steps = new ArrayList<>();

        @ElementCollection
        Map<String, Long> pots = new HashMap<>();

        @ElementCollection
        List<Audit> history = new ArrayList<>();

        @ManyToMany
        Set<Wallet> friends = new HashSet<>();
    }

    @Embeddable
    static class Audit {
        LocalDateTime seen;

        @ManyToOne(fetch = FetchType.LAZY)
        Wallet auditor;
    }

    /** Has no {@code equals}, so Hibernate takes its entity for changed at every flush. */
    static class Motto {
        String text;
    }

    static class MottoConverter implements AttributeConverter<Motto, String> {
        @Override
        public String convertToDatabaseColumn(Motto motto) {
            return motto == null ? null : motto.text;
        }

        @Override
        public Motto convertToEntityAttribute(String text) {
            Motto motto = new Motto();
            motto.text = text;
            return text == null ? null : motto;
        }
    }

    @Entity(name = "basket")
    static class Basket {
        @Id
        long id;

        long total;

        @Lob
        byte[] photo = {1};

        @OneToMany(mappedBy = "basket", cascade = CascadeType.ALL, orphanRemoval = true)
        List<Item> items = new ArrayList<>();
    }

    @Entity(name = "item")
    static class Item {
        @Id
        long id;

        long pieces;

        @ManyToOne
        Basket basket;

        @OneToOne(fetch = FetchType.LAZY)
        Box box;
    }

    @Entity(name = "parcel")
    static class Parcel {
        @Id
        long id;

        long scans;

        @OneToOne(mappedBy = "parcel", cascade = CascadeType.ALL, orphanRemoval = true)
        Sticker sticker;

        @Embedded
        Wrapping wrapping = new Wrapping();
    }

    @Entity(name = "sticker")
    static class Sticker {
        @Id
        long id;

        @OneToOne
        Parcel parcel;

        @Embedded
        Shipping shipping = new Shipping();
    }

    @Embeddable
    @DiscriminatorColumn(name = "wrapping_kind")
    static class Wrapping {
        String paper = "brown";
    }

    @Embeddable
    static class GiftWrapping extends Wrapping {
        @ManyToOne
        Wallet giver;
    }

    @Entity(name = "booking")
    @DynamicUpdate
    @OptimisticLocking(type = OptimisticLockType.DIRTY)
    static class Booking {
        @Id
        long id;

        String status = "new";
    }

    @Entity(name = "playlist")
    static class Playlist {
        @Id
        long id;

        @OneToMany
        @JoinColumn(name = "playlist")
        @OrderColumn
        List<Track> tracks = new ArrayList<>();

        @OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
        @JoinColumn(name = "suggested_for")
        List<Track> suggestions = new ArrayList<>();
    }

    @Entity(name = "track")
    static class Track {
        @Id
        @GeneratedValue
        Long id;

        @Column(name = "suggested_for", updatable = false)
        Long suggestedFor;
    }

    @Entity(name = "purchase")
    static class Purchase {
        @Id
        long id;

        @Version
        long version;

        String status = "new";

        @Column(precision = 10)
        BigDecimal weight = new BigDecimal("2.4");

        @OptimisticLock(excluded = true)
        long views;
    }

    /** Has values that can't be compared with {@code equals}, nor in the form in which they are stored. */
    @Entity(name = "profile")
    static class Profile {
        @Id
        long id;

        long visits;

        @JdbcTypeCode(SqlTypes.JSON)
        Theme shown = new Theme();

        @Column(length = 1_000)
        Theme saved = new Theme();

        @Convert(converter = Salted.class)
        Motto secret = new Motto();
    }

    public static class Theme implements Serializable {
        private static final long serialVersionUID = 1L;

        public String colour = "blue";
    }

    static class Salted implements AttributeConverter<Motto, String> {
        @Override
        public String convertToDatabaseColumn(Motto motto) {
            return UUID.randomUUID().toString();
        }

        @Override
        public Motto convertToEntityAttribute(String text) {
            return new Motto();
        }
    }

    @Entity(name = "customer")
    @SQLRestriction("gone = false")
    static class Customer {
        @Id
        long id;

        @Column(unique = true)
        String code = UUID.randomUUID().toString();

        boolean gone = true;
    }

    @Entity(name = "invoice")
    static class Invoice {
        @Id
        long id;

        long cents;

        @ManyToOne(fetch = FetchType.LAZY)
        Customer customer;

        @ManyToMany
        Set<Seat> seats = new HashSet<>();

        @ManyToMany
        @JoinTable(name = "invoice_reader")
        Set<Customer> readers = new HashSet<>();

        @ManyToMany
        @JoinTable(name = "invoice_payer")
        List<Customer> payers = new ArrayList<>();

        @ManyToOne(fetch = FetchType.LAZY)
        @JoinTable(name = "invoice_agent")
        Customer agent;

        @ManyToOne(fetch = FetchType.LAZY)
        Branch branch;

        @ManyToOne
        @JoinColumn(referencedColumnName = "code")
        @NotFound(action = NotFoundAction.IGNORE)
        Customer referrer;

        @Embedded
        Shipping shipping = new Shipping();
    }

    @Embeddable
    static class Shipping {
        int parcels = 1;

        @ManyToOne(fetch = FetchType.LAZY)
        Customer recipient;
    }

    @Entity(name = "branch")
    @IdClass(SeatId.class)
    @SQLRestriction("gone = false")
    static class Branch {
        @Id
        long hall;

        @Id
        long place;

        boolean gone;
    }

    @Entity(name = "cart")
    static class Cart {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        Long id;

        @ElementCollection
        List<String> items = new ArrayList<>(List.of("tea"));
    }

    record SeatId(long hall, long place) {}

    @Embeddable
    record Code(long major, long minor) {}

    @Entity(name = "ticket")
    static class Ticket {
        @EmbeddedId
        Code code;

        long price;
    }

    @Embeddable
    static class Extras {
        String label;

        @ElementCollection
        Set<String> options = new HashSet<>();
    }

    @Entity(name = "seat")
    @IdClass(SeatId.class)
    @Inheritance(strategy = InheritanceType.JOINED)
    static class Seat {
        @Id
        long hall;

        @Id
        long place;
    }

    @Entity(name = "usher")
    static class Usher {
        @Id
        @JdbcTypeCode(SqlTypes.VARCHAR)
        UUID id = UUID.randomUUID();
    }

    /** Declares its id as Spring Data's {@code AbstractPersistable} does. */
    @MappedSuperclass
    abstract static class Identified<I extends Serializable> {
        @Id
        @GeneratedValue
        I id;
    }

    @Entity(name = "cleaner")
    static class Cleaner extends Identified<Long> {
        long shifts;
    }

    @Entity(name = "badge")
    static class Badge {
        @Id
        @OneToOne
        Usher usher;
    }

    /** Has the rarer kinds of mappings. */
    @Entity(name = "box")
    static class Box extends Seat {
        long visits;

        @Enumerated(EnumType.STRING)
        DayOfWeek weekday;

        @JdbcTypeCode(SqlTypes.JSON)
        Map<String, String> settings;

        @Embedded
        Extras extras = new Extras();

        @Embedded
        Audit audit;

        @ManyToOne
        Ticket ticket;

        @ManyToOne(fetch = FetchType.LAZY)
        Usher usher;

        @ManyToOne
        Badge badge;

        @ManyToOne
        Cleaner cleaner;

        @OneToOne
        Wallet payer;

        @ManyToOne
        @NotFound(action = NotFoundAction.IGNORE)
        Wallet sponsor;

        @OneToOne(mappedBy = "box")
        Item program;

        @ManyToOne
        @JoinTable(name = "box_guest")
        Wallet guest;

        @OneToMany
        @JoinColumns({
            @JoinColumn(name = "in_hall", referencedColumnName = "hall"),
            @JoinColumn(name = "in_place", referencedColumnName = "place")
        })
        List<Ticket> sold = new ArrayList<>();
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Locked {
        @WithLock("'wallet/' + #p0")
        @Transactional
        public void run(long id, Runnable work) {
            work.run();
        }

        @WithLock("'wallet/' + #p0")
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void runSerializably(long id, Runnable work) {
            work.run();
        }

        @WithLock("'wallet/' + #p0")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void runAlone(long id, Runnable work) {
            work.run();
        }
    }

    String url() throws Exception {
        return "jdbc:h2:mem:wallets";
    }

    @BeforeAll
    void start() throws Exception {
        pool.setJdbcUrl(url());
        StatementInspector counter = sql -> {
            statements.incrementAndGet();
            return sql;
        };
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Stream.of(
                        Wallet.class,
                        Basket.class,
                        Item.class,
                        Ticket.class,
                        Seat.class,
                        Usher.class,
                        Badge.class,
                        Cleaner.class,
                        Box.class,
                        Purchase.class,
                        Playlist.class,
                        Track.class,
                        Profile.class,
                        Parcel.class,
                        Sticker.class,
                        Wrapping.class,
                        GiftWrapping.class,
                        Booking.class,
                        Customer.class,
                        Branch.class,
                        Invoice.class,
                        Cart.class)
                .map(Class::getName)
                .toArray(String[]::new)));
        factory.setJpaPropertyMap(Map.of(
                "hibernate.hbm2ddl.auto", "create-only", "hibernate.session_factory.statement_inspector", counter));
        factory.afterPropertiesSet();
        entities = factory.getObject();
        database = SharedEntityManagerCreator.createSharedEntityManager(entities);
        node = Sinkron.inMemory();
        app = Apps.start(node, entities, JpaTransactionManager.class, Locked.class);
        locked = app.getBean(Locked.class);
    }

    @AfterAll
    void stop() {
        if (app != null) {
            app.close();
            node.close();
            entities.close();
        }
        pool.close();
    }

    @BeforeEach
    void openWallets() {
        id += 1_000;
        inTransaction(() -> List.of(id, id + 1).forEach(this::open));
    }

    Wallet open(long key) {
        Wallet wallet = new Wallet();
        wallet.id = key;
        wallet.steps.addAll(List.of("a", "b"));
        wallet.pots.putAll(Map.of("a", 1L, "b", 0L));
        database.persist(wallet);
        return wallet;
    }

    Wallet wallet() {
        return database.find(Wallet.class, id);
    }

    TransactionTemplate transaction(int isolation) {
        TransactionTemplate template = new TransactionTemplate(app.getBean(JpaTransactionManager.class));
        template.setIsolationLevel(isolation);
        return template;
    }

    void inTransaction(Runnable work) {
        transaction(TransactionDefinition.ISOLATION_READ_COMMITTED).executeWithoutResult(status -> work.run());
    }

    /** Binds one entity manager to the thread, as {@code spring.jpa.open-in-view} does for a request. */
    private void inRequest(Runnable work) {
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            work.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
    }

    private List<Consumer<Runnable>> callers() {
        return List.of(this::inRequest, this::inTransaction);
    }

    void previousHolder(Consumer<Wallet> change) {
        Apps.inThread(() -> {
                    locked.run(id, () -> change.accept(wallet()));
                    return true;
                })
                .join();
    }

    <T> T stored(Function<Wallet, T> reader) {
        try (EntityManager fresh = entities.createEntityManager()) {
            return reader.apply(fresh.find(Wallet.class, id));
        }
    }

    private void assertCents(long expected) {
        assertEquals(expected, (long) stored(wallet -> wallet.cents));
    }

    String assertRefused(Runnable work) {
        String message =
                assertThrows(OptimisticLockingFailureException.class, work::run).getMessage();
        assertTrue(message.contains("'wallet/") && message.contains("call the @WithLock method before"), message);
        return message;
    }

    @Test
    void anEntityFromBeforeTheLockShowsThePreviousHoldersChange() {
        callers()
                .forEach(caller -> caller.accept(() -> {
                    Wallet early = wallet();
                    database.find(Wallet.class, id + 1).note += "unflushed";
                    previousHolder(wallet -> wallet.cents += 10);
                    locked.run(id, () -> early.cents++);
                }));
        assertCents(22);
        assertEquals("nullunflushedunflushed", database.find(Wallet.class, id + 1).note);
    }

    @Test
    void anUnflushedChangeIsKeptAndFailsOnlyIfItsRowHasChangedToo() {
        List<Consumer<Wallet>> changes = List.of(
                wallet -> wallet.note += "!",
                wallet -> wallet.tags.add("mine"),
                wallet -> wallet.tags = new ArrayList<>(List.of("replaced")));
        for (Consumer<Runnable> caller : callers()) {
            for (Consumer<Wallet> change : changes) {
                assertRefused(() -> caller.accept(() -> {
                    change.accept(wallet());
                    previousHolder(wallet -> wallet.cents += 10);
                    locked.run(id, () -> wallet().cents++);
                }));
                caller.accept(() -> {
                    change.accept(wallet());
                    locked.run(id, () -> wallet().cents++);
                });
            }
        }
        assertCents(66);
        assertEquals("null!! [replaced]", stored(wallet -> wallet.note + " " + List.copyOf(wallet.tags)));
    }

    @Test
    void anUnflushedRemovalDoesNotDeleteAChangedRow() {
        assertRefused(() -> inTransaction(() -> {
            database.remove(wallet());
            previousHolder(wallet -> wallet.cents++);
            locked.run(id, () -> {});
        }));
        assertCents(1);
    }

    @Test
    void aRowThatThePreviousHolderHasDeletedFailsOnlyAWrite() {
        inRequest(() -> {
            Wallet early = wallet();
            previousHolder(database::remove);
            locked.run(id, () -> {});
            assertRefused(() -> locked.run(id, () -> early.cents++));
        });
    }

    @Test
    void aCollectionIsRefreshedAndItsUnflushedChangeIsChecked() {
        List<Consumer<Wallet>> changes = List.of(
                wallet -> wallet.tags.add("tag"),
                wallet -> Collections.swap(wallet.steps, 0, 1),
                wallet -> wallet.pots.replaceAll((pot, cents) -> 1 - cents),
                wallet -> wallet.history.add(audit()),
                wallet -> {
                    Wallet friend = database.find(Wallet.class, id + 1);
                    assertTrue(wallet.friends.remove(friend) || wallet.friends.add(friend));
                });
        Function<Wallet, String> state = wallet -> List.of(
                        wallet.tags.size(),
                        wallet.steps.getFirst(),
                        wallet.pots.get("a"),
                        wallet.history.size(),
                        wallet.friends.size())
                .toString();
        for (Consumer<Wallet> change : changes) {
            inTransaction(() -> {
                assertNotNull(state.apply(wallet()));
                previousHolder(change);
                locked.run(id, () -> change.accept(wallet()));
            });
        }
        assertEquals("[2, a, 1, 2, 0]", stored(state));
        for (Consumer<Wallet> change : changes) {
            assertRefused(() -> inTransaction(() -> {
                change.accept(wallet());
                previousHolder(change);
                locked.run(id, () -> {});
            }));
        }
        assertEquals("[3, b, 0, 3, 1]", stored(state));
        inTransaction(() -> {
            changes.forEach(change -> change.accept(wallet()));
            locked.run(id, () -> {});
        });
        assertEquals("[4, a, 1, 4, 0]", stored(state));
    }

    private Audit audit() {
        Audit audit = new Audit();
        audit.seen = LocalDateTime.of(2020, 1, 1, 0, 0, 0, 123_456_789);
        audit.auditor = database.getReference(Wallet.class, id + 1);
        return audit;
    }

    @Test
    void anUnchangedEntityKeepsItsCollections() {
        inTransaction(() -> {
            List<String> steps = wallet().steps;
            steps.forEach(step -> locked.run(id, () -> assertSame(steps, wallet().steps)));
            steps.add("c");
        });
        assertEquals(List.of("a", "b", "c"), stored(wallet -> List.copyOf(wallet.steps)));
    }

    @Test
    void aCallersChangeOfACollectionThatWasReplacedIsNotLost() {
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    List<String> steps = wallet().steps;
                    assertEquals(2, steps.size());
                    previousHolder(wallet -> wallet.cents++);
                    locked.run(id, () -> {});
                    steps.add("c");
                }));
    }

    @Test
    void valuesWithoutEqualsAreAConflictOnlyIfTheyHaveChanged() {
        Profile first = new Profile();
        first.id = id;
        inTransaction(() -> database.persist(first));
        Supplier<Profile> profile = () -> database.find(Profile.class, id);
        inTransaction(() -> {
            profile.get().visits++;
            locked.run(id, () -> profile.get().visits++);
        });
        assertEquals(2, profile.get().visits);
        assertRefused(() -> inTransaction(() -> {
            profile.get().visits++;
            previousHolder(_ -> profile.get().shown.colour = "red");
            locked.run(id, () -> {});
        }));
    }

    @Test
    void aCallersChangeOfAnEmbeddableThatWasReplacedIsNotLost() {
        inTransaction(() -> wallet().audit = audit());
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    Audit audit = wallet().audit;
                    previousHolder(wallet -> wallet.cents++);
                    locked.run(id, () -> audit.seen = audit.seen.plusDays(1));
                }));
    }

    @Test
    void aCallersChangeOfAnElementThatWasReplacedIsNotLost() {
        inTransaction(() -> wallet().history.add(audit()));
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    Audit audit = wallet().history.getFirst();
                    previousHolder(wallet -> wallet.cents++);
                    locked.run(id, () -> audit.seen = audit.seen.plusDays(1));
                }));
    }

    private Parcel parcel() {
        return database.find(Parcel.class, id);
    }

    private void storeParcel() {
        Parcel parcel = new Parcel();
        parcel.id = id;
        inTransaction(() -> database.persist(parcel));
    }

    private void addSticker() {
        Parcel parcel = parcel();
        parcel.sticker = new Sticker();
        parcel.sticker.id = id;
        parcel.sticker.parcel = parcel;
    }

    @Test
    void anEmbeddableWithSubclassesIsCompared() {
        storeParcel();
        inTransaction(() -> {
            Parcel early = parcel();
            previousHolder(_ -> parcel().wrapping.paper = "red");
            locked.run(id, () -> early.scans++);
        });
        assertEquals("red", parcel().wrapping.paper);
    }

    @Test
    void aRefreshDiscardsNoChangeOfAnInverseOneToOne() {
        storeParcel();
        for (boolean isAdded : List.of(true, false)) {
            inTransaction(() -> {
                if (isAdded) {
                    addSticker();
                } else {
                    parcel().sticker = null;
                }
                previousHolder(_ -> parcel().scans++);
                locked.run(id, () -> {});
            });
            assertEquals(isAdded, database.find(Sticker.class, id) != null);
        }
    }

    @Test
    void aCallersChangeOfAChildsEmbeddableThatWasReplacedIsNotLost() {
        storeParcel();
        inTransaction(this::addSticker);
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    Shipping shipping = parcel().sticker.shipping;
                    previousHolder(_ -> parcel().scans++);
                    locked.run(id, () -> shipping.parcels++);
                }));
        inTransaction(() -> {
            Parcel early = parcel();
            List<String> untouched = wallet().tags;
            previousHolder(_ -> parcel().scans++);
            locked.run(id, () -> untouched.add("parcels: " + ++early.sticker.shipping.parcels));
        });
        assertEquals(2, parcel().sticker.shipping.parcels);
    }

    @Test
    void aHiddenRowOrAMappingThatCannotBeQueriedIsNoConflict() {
        inTransaction(() -> {
            Seat seat = new Seat();
            seat.hall = id + 7;
            Invoice invoice = new Invoice();
            invoice.id = id;
            invoice.customer = new Customer();
            invoice.customer.id = id;
            invoice.seats.add(seat);
            List.of(seat, invoice.customer, invoice).forEach(database::persist);
        });
        Supplier<Invoice> invoice = () -> database.find(Invoice.class, id);
        inTransaction(() -> {
            invoice.get().cents++;
            locked.run(id, () -> invoice.get().cents++);
        });
        inTransaction(() -> {
            assertEquals(1, invoice.get().seats.size());
            locked.run(id, () -> invoice.get().cents++);
        });
        assertEquals(3, invoice.get().cents);
    }

    @Test
    void anElementThatTheSameFlushHidesIsNoConflict() {
        inTransaction(() -> {
            Invoice created = new Invoice();
            created.id = id;
            created.readers.add(visibleCustomer(id));
            database.persist(created);
        });
        inTransaction(() -> {
            // The writes of so large a session are compared with their rows.
            LongStream.range(id + 2, id + 62).forEach(this::open);
            locked.run(id, () -> {
                Set<Customer> readers = database.find(Invoice.class, id).readers;
                readers.iterator().next().gone = true;
                readers.clear();
            });
        });
        assertNull(database.find(Customer.class, id));
    }

    /** Hibernate rewrites all rows of a list without an order column, so the write would restore the link. */
    @Test
    void anElementThatThePreviousHolderHasHiddenAndUnlinkedIsAConflict() {
        Supplier<List<Customer>> payers = () -> database.find(Invoice.class, id).payers;
        inTransaction(() -> {
            Invoice created = new Invoice();
            created.id = id;
            created.payers.add(visibleCustomer(id));
            database.persist(created);
        });
        assertRefused(() -> inTransaction(() -> {
            assertEquals(1, payers.get().size());
            payers.get().add(visibleCustomer(id + 1));
            previousHolder(_ -> payers.get().removeFirst().gone = true);
            locked.run(id, () -> {});
        }));
    }

    Customer visibleCustomer(long key) {
        Customer customer = new Customer();
        customer.id = key;
        customer.gone = false;
        database.persist(customer);
        return customer;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReferenceThatThePreviousHolderHasClearedIsNotTakenForAHiddenRow(boolean isHiddenToo) {
        Supplier<Invoice> invoice = () -> database.find(Invoice.class, id);
        inTransaction(() -> {
            Invoice created = new Invoice();
            created.id = id;
            created.customer = visibleCustomer(id);
            created.agent = created.customer;
            created.referrer = created.customer;
            created.shipping.recipient = created.customer;
            created.branch = new Branch();
            created.branch.hall = id;
            List.of(created.branch, created).forEach(database::persist);
        });
        Consumer<Boolean> hide =
                isHidden -> Stream.of("customer SET gone = ? WHERE id", "branch SET gone = ? WHERE hall")
                        .forEach(rows -> database.createNativeQuery("UPDATE " + rows + " = " + id)
                                .setParameter(1, isHidden)
                                .executeUpdate());
        inTransaction(() -> hide.accept(isHiddenToo));
        inTransaction(() -> {
            invoice.get().cents++;
            locked.run(id, () -> invoice.get().cents++);
        });
        List<Consumer<Invoice>> clearings = List.of(
                each -> each.customer = null,
                each -> each.agent = null,
                each -> each.shipping.recipient = null,
                each -> each.referrer = null,
                each -> each.branch = null);
        for (Consumer<Invoice> clear : clearings) {
            inRequest(() -> {
                Invoice early = invoice.get();
                previousHolder(_ -> clear.accept(invoice.get()));
                locked.run(id, () -> early.cents++);
            });
        }
        inTransaction(() -> hide.accept(false));
        Invoice stored = invoice.get();
        assertEquals(2 + clearings.size(), stored.cents);
        assertTrue(Stream.of(stored.customer, stored.agent, stored.shipping.recipient, stored.referrer, stored.branch)
                .allMatch(Objects::isNull));
    }

    /** PostgreSQL can't change the isolation level once a statement has begun a transaction. */
    @Test
    void theComparisonLeavesNoTransactionOpenOnAConnectionWithoutAutoCommit() {
        inRequest(() -> {
            Wallet early = wallet();
            database.unwrap(Session.class).doWork(connection -> connection.setAutoCommit(false));
            locked.runSerializably(id, () -> early.cents++);
        });
        assertCents(1);
    }

    /** Its row is inserted at once, but those of its collection only at the flush. */
    @Test
    void aNewEntityWithAGeneratedIdIsNotOutdated() {
        Cart cart = new Cart();
        inTransaction(() -> {
            database.persist(cart);
            locked.run(id, () -> cart.items.add("milk"));
        });
        inTransaction(
                () -> assertEquals(2, database.find(Cart.class, cart.id).items.size()));
    }

    @Test
    void aVersionedEntityThatItsRequestHasSavedIsOutdatedOnlyByAnotherChange() {
        inRequest(() -> {
            Purchase saved = new Purchase();
            saved.id = id;
            inTransaction(() -> database.persist(saved));
            locked.run(id, () -> saved.status = "reserved");
            previousHolder(_ -> database.find(Purchase.class, id).views++);
            assertRefused(() -> locked.run(id, () -> saved.views += 10));
        });
        Purchase stored = database.find(Purchase.class, id);
        assertEquals("reserved 1", stored.status + " " + stored.views);
    }

    @Test
    void anOrderedListOfChildrenShowsThePreviousHoldersAddition() {
        Playlist empty = new Playlist();
        empty.id = id;
        inTransaction(() -> database.persist(empty));
        Runnable append = () -> {
            Track track = new Track();
            database.persist(track);
            database.find(Playlist.class, id).tracks.add(track);
        };
        callers()
                .forEach(caller -> caller.accept(() -> {
                    Hibernate.initialize(database.find(Playlist.class, id).tracks);
                    previousHolder(_ -> append.run());
                    locked.run(id, append);
                }));
        inTransaction(
                () -> assertEquals(4, database.find(Playlist.class, id).tracks.size()));
    }

    List<Track> suggestions() {
        return database.find(Playlist.class, id).suggestions;
    }

    void storePlaylistWithOneSuggestion() {
        Playlist created = new Playlist();
        created.id = id;
        created.suggestions.add(new Track());
        inTransaction(() -> database.persist(created));
    }

    /** Hibernate unlinks all children with one statement when it finds their collection empty. */
    @Test
    void removingTheLastKnownChildKeepsThePreviousHoldersChild() {
        storePlaylistWithOneSuggestion();
        for (Consumer<Runnable> caller : callers()) {
            Track added = new Track();
            assertRefused(() -> caller.accept(() -> {
                long known = suggestions().getFirst().id;
                previousHolder(_ -> suggestions().add(added));
                locked.run(id, () -> suggestions().removeIf(track -> track.id == known));
            }));
            inTransaction(() -> assertTrue(suggestions().removeIf(track -> track.id.equals(added.id))));
        }
    }

    @Test
    void aChildThatTheSessionHasSavedItselfIsNoConflict() {
        storePlaylistWithOneSuggestion();
        Track saved = new Track();
        saved.suggestedFor = id;
        inTransaction(() -> {
            List<Track> early = suggestions();
            assertEquals(1, early.size());
            database.persist(saved);
            database.flush();
            locked.run(id, () -> assertSame(early, suggestions()));
            early.clear();
        });
        inTransaction(() -> assertEquals(0, suggestions().size()));
    }

    @Test
    void aBatchDoesNotReadAParentsChildrenForEachLock() {
        storePlaylistWithOneSuggestion();
        inTransaction(() -> LongStream.range(0, 60).forEach(_ -> suggestions().add(new Track())));
        inTransaction(() -> {
            assertEquals(61, suggestions().size());
            statements.set(0);
            locked.run(id, () -> {});
            assertEquals(1, statements.get(), "the parent's row");
        });
    }

    @Test
    void anUnflushedRemovalOfTheLastKnownChildFailsOnlyIfThereIsAnother() {
        storePlaylistWithOneSuggestion();
        assertRefused(() -> inTransaction(() -> {
            suggestions().removeFirst();
            previousHolder(_ -> suggestions().add(new Track()));
            locked.run(id, () -> {});
        }));
        inTransaction(() -> {
            assertEquals(2, suggestions().size());
            suggestions().add(new Track());
            previousHolder(_ -> suggestions().add(new Track()));
            locked.run(id, () -> {});
        });
        inTransaction(() -> {
            assertEquals(4, suggestions().size());
            suggestions().clear();
            locked.run(id, () -> {});
        });
        inTransaction(() -> assertEquals(0, suggestions().size()));
    }

    @Test
    void aLockDoesNotDefeatTheCallersOptimisticLocking() {
        Purchase first = new Purchase();
        first.id = id;
        inTransaction(() -> database.persist(first));
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    Purchase checked = database.find(Purchase.class, id);
                    previousHolder(_ -> database.find(Purchase.class, id).status = "cancelled");
                    locked.run(id, () -> wallet().cents++);
                    checked.status = "shipped";
                }));
        assertEquals("cancelled", database.find(Purchase.class, id).status);
    }

    @Test
    void aLockDoesNotDefeatOptimisticLockingWithoutAVersion() {
        Booking first = new Booking();
        first.id = id;
        inTransaction(() -> database.persist(first));
        assertThrows(
                OptimisticLockingFailureException.class,
                () -> inTransaction(() -> {
                    Booking checked = database.find(Booking.class, id);
                    previousHolder(_ -> database.find(Booking.class, id).status = "cancelled");
                    locked.run(id, () -> {});
                    checked.status = "shipped";
                }));
        assertEquals("cancelled", database.find(Booking.class, id).status);
    }

    @Test
    void aRefreshNeitherDiscardsAChildsChangeNorFailsAtADeletedChild() {
        inTransaction(() -> {
            Basket basket = new Basket();
            basket.id = id;
            for (long key : List.of(id, id + 1)) {
                Item item = new Item();
                item.id = key;
                item.basket = basket;
                basket.items.add(item);
            }
            database.persist(basket);
        });
        inTransaction(() -> {
            Basket early = database.find(Basket.class, id);
            assertEquals(2, early.items.size());
            previousHolder(wallet -> {
                database.find(Basket.class, id).items.removeIf(item -> item.id != id);
                database.find(Basket.class, id).total++;
            });
            locked.run(id, () -> early.total += 10L * early.items.size());
        });
        inTransaction(() -> {
            database.find(Basket.class, id).items.getFirst().pieces = 7;
            previousHolder(wallet -> database.find(Basket.class, id).total++);
            locked.run(id, () -> {});
        });
        inRequest(() -> {
            inTransaction(() -> assertEquals(7, database.find(Item.class, id).pieces));
            locked.run(id, () -> database.find(Basket.class, id).total++);
        });
        inTransaction(() -> assertEquals(13, database.find(Basket.class, id).total));
    }

    @Test
    void valuesThatTheDatabaseRoundsOrThatLackEqualsAreNoConflict() {
        inRequest(() -> {
            Wallet early = wallet();
            for (int i = 0; i < 3; i++) {
                early.cents++;
                locked.run(id, () -> {
                    early.changed = Instant.ofEpochSecond(early.cents, 123_456_789);
                    early.opens = LocalTime.ofSecondOfDay(early.cents).withNano(123_456_789);
                    early.fee = new BigDecimal(early.cents + ".005");
                    early.sponsor = database.getReference(Wallet.class, id + 1);
                    early.motto = new MottoConverter().convertToEntityAttribute("save");
                    early.audit = audit();
                    early.history.add(audit());
                });
            }
        });
        assertCents(3);
    }

    @Test
    void everyKindOfAttributeIsCompared() {
        Supplier<Box> box = () -> database.find(Box.class, new SeatId(id, 1));
        inTransaction(() -> {
            Box created = new Box();
            created.hall = id;
            created.place = 1;
            database.persist(created);
        });
        List<Runnable> changes = List.of(
                () -> {
                    box.get().usher = new Usher();
                    database.persist(box.get().usher);
                },
                () -> {
                    Badge badge = new Badge();
                    badge.usher = box.get().usher;
                    database.persist(badge);
                    box.get().badge = badge;
                },
                () -> {
                    box.get().cleaner = new Cleaner();
                    database.persist(box.get().cleaner);
                },
                () -> box.get().weekday = DayOfWeek.FRIDAY,
                () -> box.get().settings = Map.of("light", "off"),
                () -> {
                    box.get().extras.label = "royal";
                    box.get().extras.options.add("wine");
                },
                () -> box.get().audit = audit(),
                () -> box.get().audit.auditor = wallet(),
                () -> box.get().payer = wallet(),
                () -> box.get().sponsor = wallet(),
                () -> box.get().guest = wallet(),
                () -> {
                    Ticket ticket = new Ticket();
                    ticket.code = new Code(id, 1);
                    database.persist(ticket);
                    box.get().ticket = ticket;
                    box.get().sold.add(ticket);
                });
        for (Runnable change : changes) {
            assertRefused(() -> inTransaction(() -> {
                box.get().visits++;
                Hibernate.initialize(box.get().extras.options);
                previousHolder(wallet -> change.run());
                locked.run(id, () -> {});
            }));
            inTransaction(() -> {
                List.of(box.get().extras.options, box.get().sold).forEach(Hibernate::initialize);
                box.get().visits++;
                locked.run(id, () -> {});
            });
        }
        inTransaction(() -> assertEquals(changes.size(), box.get().visits));
    }

    @Test
    void aBatchReadsEachRowABoundedNumberOfTimesAndLosesNothing() {
        inTransaction(() -> LongStream.range(id + 2, id + 200).forEach(this::open));
        Runnable load = () -> database.createQuery("from wallet where id >= " + id, Wallet.class)
                .getResultList();
        inTransaction(() -> {
            load.run();
            previousHolder(wallet -> wallet.cents += 10);
            statements.set(0);
            LongStream.range(id, id + 200)
                    .forEach(key -> locked.run(key, () -> database.find(Wallet.class, key).cents++));
        });
        assertTrue(statements.get() < 4 * 200, statements::toString);
        assertCents(11);

        // No argument names the entity, so it isn't refreshed.
        assertRefused(() -> inTransaction(() -> {
            load.run();
            previousHolder(wallet -> wallet.cents += 10);
            locked.run(id + 1, () -> wallet().cents++);
        }));
        assertCents(21);
    }

    @Test
    void aMethodPaysNothingIfItsEntityManagerBeginsUnderTheLock() {
        statements.set(0);
        locked.run(id, () -> {
            wallet().cents++;
            locked.run(id, () -> wallet().cents++);
        });
        assertEquals(2, statements.get(), "a select and an update");
        inTransaction(() -> {
            wallet();
            statements.set(0);
            locked.runAlone(id, () -> wallet().cents++);
        });
        assertEquals(2, statements.get());
    }

    @Test
    void aWriteAfterTheReleaseIsNotChecked() {
        inRequest(() -> {
            Wallet early = wallet();
            LongStream.range(id + 2, id + 100).forEach(key -> inTransaction(() -> open(key)));
            locked.run(id, () -> {});
            previousHolder(wallet -> wallet.cents = 10);
            inTransaction(() -> early.cents = 1);
        });
        assertCents(1);
    }
}
