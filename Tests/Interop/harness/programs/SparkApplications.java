// For each line of the standard input: stops its Spark application, submits one of that name, runs a job in it, and prints "ID counted 3".
//
// Argument: the URL of the masters

import java.util.List;
import java.util.Scanner;
import org.apache.spark.api.java.JavaSparkContext;

public class SparkApplications {
    private static JavaSparkContext context;

    public static void main(String[] words) throws Exception {
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            String name = input.nextLine();
            while (!submit(words[0], name)) {
                Thread.sleep(1000);
            }
        }
        System.exit(0);
    }

    private static boolean submit(String masters, String name) {
        try {
            if (context != null) {
                context.stop();
            }
            context = new JavaSparkContext(masters, name);
            System.out.println(context.sc().applicationId() + " counted " + context.parallelize(List.of(1, 2, 3), 1).count());
            return true;
        } catch (Exception error) {
            System.out.println("submission failed: " + error);
            return false;
        }
    }
}
