package bank;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Needs a PostgreSQL database with the tables of schema.sql, which spring.r2dbc.url names. */
@SpringBootApplication
@EnableScheduling
public class Bank {
    public static void main(String[] arguments) {
        SpringApplication.run(Bank.class, arguments);
        System.out.println("READY");
    }
}
