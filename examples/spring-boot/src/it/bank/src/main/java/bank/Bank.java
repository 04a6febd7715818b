package bank;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A sample application. Set spring.r2dbc.url to a PostgreSQL database that has the tables of schema.sql. */
@SpringBootApplication
@EnableScheduling
public class Bank {
    public static void main(String[] arguments) {
        SpringApplication.run(Bank.class, arguments);
        System.out.println("READY");
    }
}
